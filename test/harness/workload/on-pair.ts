import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Index, Pair } from "../database/mariadb-pair.ts";
import { findAnomalies } from "./checker.ts";
import { parseHistory, type Kind } from "./history.ts";
import { formatSnapshotQuery, parseSnapshot } from "./snapshot.ts";
import { pythonPath } from "../nodes/installed-programs.ts";

/** Makes the database and the account that the workload needs on a pair. */
export const workloadAccount = "CREATE DATABASE site; GRANT ALL ON site.* TO site@'127.%' IDENTIFIED BY 'secret-s'";

const prefix = "workload_";

/** Starts the workload beside two real servers. Its first request makes the tables. */
export function startWorkload(pair: Pair, seed: number) {
  const folder = mkdtempSync(join(pair.root, "workload-"));
  const words = ["-Bs", join(import.meta.dirname, "on_pair.py"), folder, String(pair.port), prefix, String(seed)];
  const child = spawn("python3", words, {
    env: { ...process.env, PYTHONPATH: pythonPath },
    stdio: ["pipe", "pipe", "inherit"],
  });
  const ended = once(child, "exit");
  const answers = createInterface(child.stdout)[Symbol.asyncIterator]();
  const readHistory = () => parseHistory(readFileSync(join(folder, "history"), "utf8"));

  return {
    readHistory,
    /** Runs one operation of a kind, or so many drawn ones in eight sessions. Returns their outcomes. */
    async write(index: Index, what: Kind | number): Promise<string[]> {
      const kinds = typeof what === "number" ? Array.from({ length: what }, () => null) : [what];
      child.stdin.write(`${JSON.stringify({ host: pair.address(index), kinds })}\n`);
      const answer = await answers.next();
      if (answer.done === true) throw new Error("the workload has ended");
      return answer.value.split(" ");
    },
    check: (index: Index) =>
      findAnomalies(readHistory(), parseSnapshot(pair.sql(index, `USE site; ${formatSnapshotQuery(prefix)}`))),
    async [Symbol.asyncDispose]() {
      child.kill();
      await ended;
    },
  };
}
