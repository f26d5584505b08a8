import { z } from "zod";
import { operation } from "../core/operation.ts";
import { includeScript, runScript, sh } from "../core/shell.ts";
import { backupState } from "./backup-files.ts";
import { loadRestored } from "./restored-databases.ts";

const mark = `${backupState}/loaded`;

const LoadedDatabases = z.strictObject({
  /** Id of the run that restored them. */
  id: z.string().regex(/^[\w-]+$/),
  /** From where the accounts of sites connect: `10.10.0.%`. */
  accounts: z.string(),
  loaded: z.boolean(),
});

/** That the server of a node has all databases of the second one, which came from the backups. */
export const loadedDatabases = operation({
  name: "loaded databases",
  state: LoadedDatabases,
  key: ({ id }) => id,
  read: () => sh`cat ${mark} 2>/dev/null || true`,
  parse: (output, wants) => wants.map((want) => ({ ...want, loaded: output.trim() === want.id })),
  // An earlier attempt may have gone on without the bot, and this one has waited for it.
  apply: ({ id, accounts }) => [
    runScript(sh`set -eu
if [ "$(cat ${mark} 2>/dev/null)" != ${id} ]; then
  ${includeScript(loadRestored(accounts))}
  echo ${id} >${mark}
fi`),
  ],
});
