import { chmodSync, chownSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";

/** A file to write, as a whole. */
export interface NewFile {
  readonly path: string;
  readonly text: string;
  /** The most that its permissions may be; an existing file keeps stricter ones. */
  readonly mode: number;
}

/**
 * Writes all files, or none if one cannot be written or `check` refuses the texts, which lie under other names until then.
 * Nobody else can read them in between. `check` takes the names in the order of the files.
 */
export async function saveFiles(
  files: readonly NewFile[],
  check: (written: readonly string[]) => Promise<void>,
): Promise<void> {
  const targets = files.map(({ path }) => resolveLink(path));
  const written = targets.map((path) => `${path}.${process.pid}.new`);
  const removeWritten = () => written.forEach((name) => rmSync(name, { force: true }));
  // Ctrl-C ends the process during the check.
  process.once("exit", removeWritten);
  try {
    for (const [index, { text, mode }] of files.entries()) {
      const target = targets[index] ?? "";
      const name = written[index] ?? "";
      const old = statSync(target, { throwIfNoEntry: false });
      writeFileSync(name, text, { mode: (old?.mode ?? mode) & mode, flag: "wx" });
      if (old === undefined) continue;
      // The bot that read the old file must be able to read this one, whoever writes it and with whatever umask.
      chmodSync(name, old.mode & mode);
      if (process.getuid?.() === 0) chownSync(name, old.uid, old.gid);
    }
    await check(written);
    for (const [index, target] of targets.entries()) renameSync(written[index] ?? "", target);
  } finally {
    removeWritten();
    process.off("exit", removeWritten);
  }
}

/** Renaming over a link would replace the link. */
function resolveLink(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}
