import { z } from "zod";
import { Name } from "#auth/principals.ts";
import { listNames, type AccessConfig, type ConfigProblem, findUnknownName } from "#auth/access-config.ts";
import { docsPath } from "#core/command/command-line.ts";

const loopback = /^(localhost|127(\.\d{1,3}){3}|::1|\[::1\])$/;

/** Whether only programs of this machine can reach a server that listens on this address. */
export const isLoopback = (host: string): boolean => loopback.test(host);

/** An address without a path: HTTPS, or HTTP on this machine. */
const PublicUrl = z
  .url({ protocol: /^https?$/ })
  .refine(
    (text) => URL.canParse(text) && new URL(text).href === `${new URL(text).origin}/`,
    "write the address without a path, like https://nonet.example.org",
  )
  .refine(
    (text) => {
      if (!URL.canParse(text)) return true;
      const { protocol, hostname } = new URL(text);
      return protocol === "https:" || loopback.test(hostname);
    },
    `plain HTTP would expose sessions on the network: use https://, with a proxy in front (${docsPath("bot/web-console.md")})`,
  )
  .transform((text) => new URL(text).origin);

/** The part of `nonet.yaml` about the web console; without it there is none. */
export const WebConfig = {
  web: z
    .strictObject({
      url: PublicUrl.nullable()
        .default(null)
        .meta({
          description: "The address in people's browsers, if a proxy with TLS is in front.",
          examples: ["https://nonet.example.org"],
        }),
      host: z.string().min(1).default("127.0.0.1").describe("Address it listens on."),
      port: z.int().min(1).max(65535).default(9323).describe("Port it listens on."),
      channel: Name.nullable()
        .default(null)
        .meta({
          description: "Channel that shows runs started in the web console, so that others can approve them.",
          examples: ["ops"],
        }),
    })
    .refine(
      ({ url, host }) => url !== null || loopback.test(host),
      "set url to the https:// address of the proxy in front",
    )
    .nullable()
    .default(null)
    .describe("The [web console](bot/web-console.md); disabled if omitted."),
};

export type WebSettings = NonNullable<z.infer<typeof WebConfig.web>>;

/** Reports a channel that `channels` does not define, and agents that have no address to connect to. */
export function findWebProblems(web: WebSettings | null, { channels, agents }: AccessConfig): ConfigProblem[] {
  if (web === null && agents.length > 0) {
    return [{ path: ["agents"], message: "agents connect to the address of the web console: add web: {}" }];
  }
  const channel = web?.channel ?? null;
  return channel === null ? [] : findUnknownName("channel", ["web", "channel"], channel, listNames(channels));
}
