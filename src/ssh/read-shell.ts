import type { ClientChannel } from "ssh2";
import { newNonce } from "./frames.ts";
import type { Link } from "./link.ts";
import { keepTail, type ExitReason, type Output, type Tail } from "./output.ts";
import { whenEnded, onAbort, openShell } from "./shell.ts";

/** A script that changes nothing, and for how long. */
export interface ReadJob {
  readonly script: string;
  /** Bytes of each stream that are kept, the last ones. */
  readonly keep: number;
  /** Ends it; a reason named `TimeoutError` means that the deadline passed. */
  readonly signal: AbortSignal;
}

/** At most one idle shell on each connection, for the next read. */
const idle = new WeakMap<Link, Reader>();

/**
 * Runs a script that changes nothing, in a shell that stays for the next one: the script is there after half a round trip,
 * and no program is started but its own.
 * @throws NotStarted when no shell could be opened
 */
export async function readOnLink(link: Link, reading: ReadJob): Promise<Output> {
  const ready = idle.get(link);
  // Before anything is awaited: another read may use it otherwise.
  idle.delete(link);
  const output = ready && (await readIn(ready, link, reading));
  // One that was killed while it had nothing to do says nothing at all.
  if (output !== undefined && !(output.exit.kind === "signal" && output.bytes === 0)) return output;
  return readIn(new Reader(link, await openShell(link, "many", reading.signal)), link, reading);
}

async function readIn(reader: Reader, link: Link, reading: ReadJob): Promise<Output> {
  const output = await reader.read(reading);
  if (reader.isOpen && !idle.has(link)) idle.set(link, reader);
  else reader.close();
  return output;
}

/** A shell that does one script after another. */
class Reader {
  readonly #shell: ClientChannel;
  #isOpen = true;
  /** Receivers of the output and of the end of the current read. */
  #hears: Readonly<Record<"stdout" | "stderr", (chunk: Buffer) => void>> | undefined;
  #ends: ((exit: ExitReason) => void) | undefined;

  constructor(link: Link, shell: ClientChannel) {
    this.#shell = shell;
    shell.on("data", (chunk: Buffer) => this.#hears?.stdout(chunk));
    shell.stderr.on("data", (chunk: Buffer) => this.#hears?.stderr(chunk));
    // A shell that has ended takes no script; its end is reported below.
    shell.on("error", () => {});
    void whenEnded(link, shell).then((exit) => {
      this.#isOpen = false;
      if (idle.get(link) === this) idle.delete(link);
      this.#ends?.(exit);
    });
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  close(): void {
    this.#isOpen = false;
    this.#shell.close();
  }

  async read({ script, keep, signal }: ReadJob): Promise<Output> {
    const mark = `\n@${newNonce()} over\n`;
    const stdout = keepTail(keep);
    const stderr = keepTail(keep);
    const { promise, resolve } = Promise.withResolvers<ExitReason>();
    let open = 2;
    const finish = () => {
      open -= 1;
      if (open === 0) resolve({ kind: "exit", code: 0 });
    };
    this.#hears = { stdout: forwardUntil(mark, stdout, finish), stderr: forwardUntil(mark, stderr, finish) };
    this.#ends = resolve;
    const release = onAbort(signal, (exit) => {
      this.close();
      resolve(exit);
    });
    // One compound command: cut off on its way it is a syntax error and not half a script.
    const report = `printf '${mark.replaceAll("\n", "\\n")}'`;
    this.#shell.write(`{\n${script}\n} </dev/null\n${report}; ${report} >&2\n`);
    const exit = await promise;
    release();
    this.#hears = undefined;
    this.#ends = undefined;
    return { stdout: stdout.text(), stderr: stderr.text(), exit, bytes: stdout.bytes + stderr.bytes };
  }
}

/** Keeps what comes, and says when the mark has come; it may arrive in pieces. */
function forwardUntil(mark: string, tail: Tail, finish: () => void): (chunk: Buffer) => void {
  let last = Buffer.alloc(0);
  return (chunk) => {
    tail.push(chunk);
    last = Buffer.concat([last.subarray(1 - mark.length), chunk]);
    if (!last.includes(mark)) return;
    last = Buffer.alloc(0);
    finish();
  };
}
