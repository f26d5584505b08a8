import { Client, StreamableHTTPClientTransport } from "@modelcontextprotocol/client";
import { z } from "zod";

/** The keys that tests decide by. Commands add their own. */
const Answer = z.looseObject({
  ok: z.boolean(),
  verdict: z.string(),
  run: z.string().optional(),
  state: z.string().optional(),
  finished: z.boolean().optional(),
  suggested: z.array(z.object({ command: z.string() })).optional(),
  failure: z.looseObject({ code: z.string() }).optional(),
});
export type Answer = z.infer<typeof Answer>;

/** The data of `/access token`. */
export const Access = z.object({ url: z.string(), token: z.string() });
export type Access = z.infer<typeof Access>;

export type AgentClient = Awaited<ReturnType<typeof connectAgent>>;

/** Connects the official client, with the newest version of the protocol or with the handshake of the older ones. */
export async function connectAgent({ url, token }: Access, mode: "auto" | "legacy" = "auto") {
  const client = new Client({ name: "test", version: "1" }, { versionNegotiation: { mode } });
  const requestInit = { headers: { Authorization: `Bearer ${token}` } };
  await client.connect(new StreamableHTTPClientTransport(new URL(url), { requestInit }));
  const call = async (name: string, values: Record<string, unknown> = {}): Promise<Answer> => {
    const [first] = (await client.callTool({ name, arguments: values })).content;
    return Answer.parse(first?.type === "text" ? JSON.parse(first.text) : first);
  };
  const follow = async (run = ""): Promise<Answer> => {
    const answer = await call("follow_run", { run });
    return answer.finished === false ? follow(run) : answer;
  };
  return {
    client,
    call,
    /** Waits for the end of a run. */
    follow,
    read: (command: string) => call("read", { command }),
    propose: (command: string, reason = "It helps.") => call("propose", { command, reason }),
    [Symbol.asyncDispose]: () => client.close(),
  };
}
