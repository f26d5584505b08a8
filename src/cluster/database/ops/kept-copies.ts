import { z } from "zod";
import { diffFields, operation } from "../../../core/cluster/operation.ts";
import { joinScripts, runScript, sh, type Script } from "../../../core/cluster/shell.ts";
import { writePrivateFile } from "./facts/orphaned-transactions.ts";
import { nonEmptyLines } from "../../../core/cluster/unreadable-fact.ts";

/** Where copies of databases are kept, on a node that has none. */
export const keptFolder = "/var/lib/nonet/databases";
/** A copy that was not tried yet. */
const untriedCopy = `${keptFolder}/untried`;

/** Receives a copy of `sendCompleteCopy` on the node that keeps it. */
export const receiveUntried: Script = writePrivateFile(untriedCopy);
export const sendUntried: Script = sh`cat ${untriedCopy}`;

/**
 * Tries a copy on the node it was made of, beside the data that are in use: unpacks it, starts a second server with it that
 * nobody can reach, and lets that read every table.
 */
export const tryCopy: Script = sh`set -e
umask 077
dir=/var/lib/mysql.nonet
server=
stop() {
  [ -z "$server" ] || ! kill "$server" 2>/dev/null || wait "$server" || true
  rm -rf "$dir"
}
trap stop EXIT
rm -rf "$dir"
mkdir "$dir"
tar -xz -C "$dir"
chown -R --reference=/var/lib/mysql "$dir"
mariadbd --defaults-file="$dir/backup-my.cnf" --user="$(stat -c %U /var/lib/mysql)" --datadir="$dir" --socket="$dir/own.sock" \
  --pid-file="$dir/own.pid" --skip-networking --skip-slave-start --innodb-buffer-pool-size=64M --innodb-log-file-size=96M >"$dir/log" 2>&1 </dev/null &
server=$!
until mariadb-admin --no-defaults --socket="$dir/own.sock" ping >/dev/null 2>&1; do
  kill -0 "$server" 2>/dev/null || { echo "MariaDB does not start with the copy: $(tail -n 5 "$dir/log")" >&2; exit 1; }
  sleep 1
done
faults=$(mariadb-check --no-defaults --socket="$dir/own.sock" --all-databases --silent 2>&1) || true
[ -z "$faults" ] || { echo "The copy is damaged: $faults" >&2; exit 1; }`;

/** Whole copies of databases that a node keeps. */
const KeptCopies = z.strictObject({
  /** Names of files: `2026-12-20T21-40-07Z.tar.gz`, ascending. */
  names: z.array(z.string().regex(/^[\w-]+\.tar\.gz$/)),
});

/** Gives the copy that was tried its name, and deletes those that are not wanted any more. */
export const keptCopies = operation({
  name: "kept copies",
  state: KeptCopies,
  key: () => keptFolder,
  read: () => sh`ls ${keptFolder} 2>/dev/null | grep '\.tar\.gz$' || true`,
  parse: (output, wants) => wants.map(() => ({ names: nonEmptyLines(output) })),
  diff: (have = { names: [] }, want) => diffFields(have, want),
  apply({ names }, _changes, have) {
    const known = have?.names ?? [];
    const added = names.filter((name) => !known.includes(name));
    const dropped = known.filter((name) => !names.includes(name));
    const script = joinScripts([
      sh`set -e`,
      ...added.map((name) => sh`sync ${untriedCopy}; mv -T ${untriedCopy} ${`${keptFolder}/${name}`}`),
      ...dropped.map((name) => sh`rm -f ${`${keptFolder}/${name}`}`),
      sh`rm -f ${untriedCopy} ${`${untriedCopy}.part`}`,
    ]);
    return [runScript(script)];
  },
});
