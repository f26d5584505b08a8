import { submit } from "#chat/console/client.ts";
import { machineOwner } from "#config/state-dir.ts";
import { plainText } from "#core/util/text.ts";

type Level = "healthy" | "unknown" | "warning" | "critical";

/** What one screen outside the channel says about the cluster. What it does not show is left out. */
export interface Screen {
  readonly name: string;
  readonly level?: Level;
  /** The nodes that it does not show as well. */
  readonly troubledNodes?: readonly string[];
  /** Whether it says that visitors are served. */
  readonly isServed?: boolean;
}

type NodeLevels = Readonly<Record<string, { readonly level: Level }>>;

/** The parts of the console's snapshot that are judged. They are declared here because they differ between releases. */
interface Snapshot {
  readonly clusters: readonly (
    | { readonly health: { readonly level: Level }; readonly nodes: NodeLevels; readonly picture: Picture }
    // Release 0.4.0.
    | { readonly look: { readonly ok: boolean; readonly picture: Picture } }
  )[];
  readonly sites?: readonly { readonly state?: string }[];
}

type Picture = { readonly alt: string } | null;

interface StatusData {
  readonly visitors: string;
  /** Release 0.4.0 has none. */
  readonly health?: { readonly level: Level; readonly nodes: NodeLevels };
}

/** Gives a command as `nonet` does in a terminal on the bot's machine. The channel is not told of one that only reads. */
const typeInTerminal = (socket: string, command: string) =>
  submit(socket, command, machineOwner, { card: () => undefined, ask: async () => null });

const listTroubled = (nodes: NodeLevels): string[] =>
  Object.entries(nodes).flatMap(([name, { level }]) => (level === "healthy" ? [] : name));

/** The alt text of the picture names all nodes with a problem, and then counts those that are fine. */
function readPicture(picture: Picture): Screen {
  const problems = /^(.*)\bfine: /s.exec(picture?.alt ?? "")?.[1];
  if (problems === undefined)
    throw new Error(`The console's picture does not say which nodes are fine: ${picture?.alt}`);
  return { name: "the console's picture", troubledNodes: problems.match(/\b(?:lb|web|db|nfs|admin)\d+\b/g) ?? [] };
}

async function fetchOrThrow(url: string, request: RequestInit): Promise<Response> {
  const response = await fetch(url, request);
  if (!response.ok) throw new Error(`The console answered ${url} with ${response.status}: ${await response.text()}`);
  return response;
}

/** Signs in with a link, and takes the first snapshot of the event stream, as the page of the console does. */
async function fetchSnapshot(socket: string): Promise<Snapshot> {
  const { result } = await typeInTerminal(socket, "/console link");
  const { origin, hash } = new URL((result.data as { link: string }).link);
  const signedIn = await fetchOrThrow(`${origin}/api/sign-in`, {
    method: "POST",
    headers: { origin, "content-type": "application/json" },
    body: JSON.stringify({ token: hash.slice(1) }),
  });
  const { key = "" } = (await signedIn.json()) as { key?: string };
  const cookie = signedIn.headers.get("set-cookie")?.split(";")[0] ?? "";
  const events = await fetchOrThrow(`${origin}/api/live?key=${key}`, { headers: { cookie } });
  let received = "";
  for await (const text of events.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    received += text;
    const data = /^event: state\ndata: (.*)\n/m.exec(received)?.[1];
    if (data !== undefined) return (JSON.parse(data) as { state: Snapshot }).state;
  }
  throw new Error(`The console's event stream ended without a snapshot: ${received}`);
}

async function readConsole(socket: string): Promise<Screen[]> {
  const { clusters, sites = [] } = await fetchSnapshot(socket);
  const [cluster] = clusters;
  if (cluster === undefined) throw new Error("The console shows no cluster.");
  const name = "the console";
  const ofSites = sites.flatMap(({ state }) =>
    state === "serving" || state === "idle" || state === "failing"
      ? { name: "the console's list of sites", isServed: state !== "failing" }
      : [],
  );
  if ("look" in cluster)
    return [{ name, level: cluster.look.ok ? "healthy" : "critical" }, readPicture(cluster.look.picture), ...ofSites];
  const overview = { name, level: cluster.health.level, troubledNodes: listTroubled(cluster.nodes) };
  return [overview, readPicture(cluster.picture), ...ofSites];
}

async function readStatus(socket: string): Promise<Screen[]> {
  const { card, result } = await typeInTerminal(socket, "/cluster status demo");
  if (result.drawing?.kind !== "topology")
    throw new Error(`/cluster status has no picture: ${plainText(result.verdict)}`);
  const { visitors, health } = result.data as unknown as StatusData;
  return [
    {
      name: "/cluster status",
      level: card.state === "done" ? "healthy" : card.state === "failed" ? "critical" : "warning",
      troubledNodes: result.drawing.nodes.flatMap(({ name, condition }) => (condition === "fine" ? [] : name)),
    },
    {
      name: "/cluster status --json",
      ...(visitors !== "unknown" && { isServed: visitors === "up" }),
      ...(health && { level: health.level, troubledNodes: listTroubled(health.nodes) }),
    },
  ];
}

/**
 * Reads the web console, and then `/cluster status`. In this order, because the console shows the result of a status that is newer
 * than the last round of monitoring.
 * @param socket where the bot listens for terminals
 */
export const readScreens = async (socket: string): Promise<Screen[]> => [
  ...(await readConsole(socket)),
  ...(await readStatus(socket)),
];
