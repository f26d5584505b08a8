import { z } from "zod";

/** Changed code must run on every web server after so many seconds. */
const codeSeconds = 5;

const FileRequest = z.object({
  web: z.string(),
  action: z.enum(["read", "write", "rename", "swap", "try-lock", "change-code"]),
  name: z.string(),
  value: z.int(),
  /** In seconds, by the client's clock. */
  begun: z.number(),
  ended: z.number(),
  /** That of `page.php`, or why there is none. */
  answer: z.object({ found: z.string().nullable(), version: z.int() }).or(z.string()),
});
export type FileRequest = z.infer<typeof FileRequest>;

export interface FileAnomaly {
  readonly code: "unseen-file" | "wrong-content" | "old-code" | "lost-lock" | "lost-file";
  readonly subject: string;
}

/** Reads what `use_files.py` has recorded, without a line that it is still writing. */
export const parseFileHistory = (text: string): FileRequest[] =>
  text
    .split("\n")
    .slice(0, -1)
    .map((line) => FileRequest.parse(JSON.parse(line)));

export const isAnswered = ({ answer }: FileRequest): boolean => typeof answer !== "string";
const isWrite = ({ action }: FileRequest): boolean => ["write", "rename", "swap"].includes(action);

/** What a file may hold after these requests; `null` is no file. A write without an answer may take effect at any time, or never. */
function listContents(requests: readonly FileRequest[]): (string | null)[] {
  const writes = requests.filter(isWrite);
  const last = writes.findLast(isAnswered);
  const open = writes.filter((write) => !isAnswered(write));
  if (last !== undefined) return [last, ...open].map(({ value }) => String(value));
  return [null, ...open.flatMap(({ action, value }) => (action === "rename" ? String(value) : ["", String(value)]))];
}

function checkReads(ofFile: readonly FileRequest[]): FileAnomaly[] {
  return ofFile.flatMap(({ web, action, name, answer }, index) => {
    if (typeof answer === "string" || (action !== "read" && action !== "swap")) return [];
    const allowed = listContents(ofFile.slice(0, index));
    if (allowed.includes(answer.found)) return [];
    const subject = `${web} read ${answer.found ?? "nothing"} from ${name}, not ${allowed[0] ?? "nothing"}`;
    return { code: answer.found === null ? "unseen-file" : "wrong-content", subject };
  });
}

function checkCode(history: readonly FileRequest[]): FileAnomaly[] {
  const changes = history.filter((request) => request.action === "change-code" && isAnswered(request));
  return history.flatMap(({ web, begun, answer }) => {
    const due = changes.findLast(({ ended }) => begun - ended > codeSeconds);
    if (typeof answer === "string" || due === undefined || answer.version >= due.value) return [];
    return { code: "old-code", subject: `${web} ran version ${answer.version}, not ${due.value}` };
  });
}

/** Each lock that is tried is held by another web server all the time. */
const checkLocks = (history: readonly FileRequest[]): FileAnomaly[] =>
  history
    .filter(({ action, answer }) => action === "try-lock" && typeof answer !== "string" && answer.found !== "held")
    .map(({ web, name }) => ({ code: "lost-lock", subject: `${web} got ${name}` }));

/** Values only grow, so a larger one is from a write that the history does not have yet. */
function checkStored(name: string, ofFile: readonly FileRequest[], stored: string | null): FileAnomaly[] {
  const allowed = listContents(ofFile);
  const [synced = null] = allowed;
  if (synced === null || allowed.includes(stored) || Number(stored) > Number(synced)) return [];
  return [{ code: "lost-file", subject: `the disk has ${stored ?? "nothing"} in ${name}, not ${synced}` }];
}

/**
 * Judges the storage by its promise: what one request has written is there for the next on any web server, changed code runs everywhere
 * within 5 s, and no synced file and no held lock is lost.
 * @param history requests that did not overlap, read before the disk
 * @param disk the files of the active storage node, by name
 */
export function findFileAnomalies(history: readonly FileRequest[], disk: ReadonlyMap<string, string>): FileAnomaly[] {
  const files = [...Map.groupBy(history, ({ name }) => name)];
  return [
    ...files.flatMap(([, requests]) => checkReads(requests)),
    ...checkCode(history),
    ...checkLocks(history),
    ...files.flatMap(([name, requests]) => checkStored(name, requests, disk.get(name) ?? null)),
  ];
}
