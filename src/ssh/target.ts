import { reveal, scrub, type MaybeSecret } from "#core/util/secret.ts";
import type { Script } from "#core/cluster/shell.ts";
import { requireFencingToken } from "#core/run/fencing-token.ts";
import type { FactValues, CallOptions, Target } from "#core/cluster/target.ts";
import { OpsError } from "#core/util/errors.ts";
import { applyActions, feedAction, actionsFor } from "./apply.ts";
import type { Connection } from "./connection.ts";
import { scriptError } from "./script-errors.ts";
import { excerpt, secretsIn, type Output } from "./output.ts";
import { checkItems, readFacts } from "./read.ts";
import { writeScript, type FileDestination } from "./write.ts";

/** A real node, reached over SSH. */
export interface SshTarget extends Target {
  /** The port in use; another than at first once a `prove` moved it. */
  readonly port: number;
  /**
   * Runs one script and gives its output, scrubbed of known secrets, whatever its exit status.
   * @throws OpsError when it did not run to its end
   */
  exec(script: Script, options: CallOptions & { readonly stdin?: MaybeSecret }): Promise<Executed>;
  /** Writes one file of any size: checksum, owner, mode, atomic rename. */
  upload(destination: FileDestination, content: MaybeSecret | Uint8Array, options: CallOptions): Promise<void>;
}

/** Output of `exec`; the last mebibyte of each stream. */
interface Executed {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Deadlines for calls that name none: reading is quick, installing packages is not. */
const readMs = 60_000;
const applyMs = 15 * 60_000;

/**
 * @param secrets known secrets, read each time output is shown
 * @param folder where the node keeps its change lock and the last fencing token
 */
export function sshTarget(connection: Connection, secrets: () => Iterable<string>, folder: string): SshTarget {
  const { node } = connection;

  async function runToEnd(
    doing: string,
    script: Script,
    sent: MaybeSecret | Uint8Array | undefined,
    options: Required<CallOptions>,
  ) {
    const known = [...secrets(), ...(sent instanceof Uint8Array ? [] : secretsIn(sent))];
    const stdin = sent === undefined || sent instanceof Uint8Array ? sent : reveal(sent);
    const output: Output = await connection.run({ script, ...(stdin === undefined ? {} : { stdin }) }, options);
    if (output.exit.kind === "exit") return { ...output, code: output.exit.code, known };
    const state = "The operation may be partly done.";
    throw scriptError(output.exit, { node, doing, state, output: output.stdout + output.stderr, secrets: known });
  }

  return {
    node,
    get port() {
      return connection.port;
    },
    async read(facts, options) {
      const values = await readFacts(connection, facts, secrets(), within(options, readMs));
      return values as FactValues<typeof facts>;
    },
    ping: (options) => connection.pulse(within(options, readMs)),
    check: (items, { atOnce = false, ...options }) =>
      checkItems(connection, items, secrets(), { ...within(options, readMs), atOnce }),
    async apply(differences, { fencingToken, ...options }) {
      const terms = { ...within(options, applyMs), fencingToken: requireFencingToken(node, fencingToken), folder };
      await applyActions(connection, actionsFor(differences), secrets(), terms);
    },
    stream: (script, options) => streamed(connection, script, secrets, within(options, readMs)),
    async pipe(script, input, { fencingToken, ...options }) {
      const terms = { ...within(options, applyMs), fencingToken: requireFencingToken(node, fencingToken), folder };
      await feedAction(connection, { label: "stream", script, input }, secrets(), terms);
    },
    async exec(script, { stdin, ...options }) {
      const { code, stdout, stderr, known } = await runToEnd("a command", script, stdin, within(options, readMs));
      const clean = (text: string) => scrub(text, known);
      return { code, stdout: clean(stdout), stderr: clean(stderr) };
    },
    async upload(destination, content, options) {
      const plain = content instanceof Uint8Array ? content : reveal(content);
      const doing = `the upload of ${destination.path}`;
      const script = writeScript(destination, plain);
      const { code, stderr, known } = await runToEnd(doing, script, content, within(options, applyMs));
      if (code === 0) return;
      throw new OpsError({
        code: "upload_failed",
        node,
        message: `${destination.path} could not be written (exit status ${code}).`,
        state: "The file is unchanged.",
        hint: "See the output for the reason: often a missing folder or a full disk.",
        output: excerpt(stderr, known),
      });
    },
  };
}

/** Ends with an error unless the script ended well. */
async function* streamed(
  connection: Connection,
  script: Script,
  secrets: () => Iterable<string>,
  options: Required<CallOptions>,
): AsyncGenerator<Uint8Array, void> {
  const { node } = connection;
  const { exit, stderr } = yield* connection.stream(script, options);
  if (exit.kind === "exit" && exit.code === 0) return;
  const known = [...secrets()];
  const state = "The data that the node sent is incomplete.";
  if (exit.kind !== "exit") throw scriptError(exit, { node, doing: "a stream", state, output: stderr, secrets: known });
  throw new OpsError({
    code: "stream_failed",
    node,
    message: `The node could not read all of the data that it was to send (exit status ${exit.code}).`,
    state,
    hint: "See the output for the reason.",
    output: excerpt(stderr, known),
  });
}

function within({ signal, ...given }: CallOptions, usual: number): Required<CallOptions> {
  const { deadlineMs = usual, silenceMs = deadlineMs } = given;
  return { signal, deadlineMs, silenceMs };
}
