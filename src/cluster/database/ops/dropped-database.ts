import { z } from "zod";
import { includeScript, runScript, sh, type Script } from "../../../core/cluster/shell.ts";
import { hostPattern, identifier } from "./mariadb.ts";
import { lineOperation } from "../../../core/cluster/operation-helpers.ts";
import { sqlText } from "./sql.ts";

const DroppedDatabase = z
  .strictObject({
    name: identifier,
    host: hostPattern,
    /** Exact names of the other databases of the account that go with it. */
    others: z.array(z.string()).readonly(),
    dropped: z.boolean(),
  })
  .refine(({ name, others }) => others.every((other) => other.startsWith(`${name}_`)), {
    error: "only databases of the account can be dropped with it",
  });
type DroppedDatabase = z.infer<typeof DroppedDatabase>;

/** Sites choose the names of their databases, which may hold any character. In hexadecimal, neither shell nor client reads them. */
const toHex = (text: string): string => Buffer.from(text).toString("hex").toUpperCase();

function buildDrop(database: string): string {
  const statement = `DROP DATABASE IF EXISTS \`${database.replaceAll("`", "``")}\``;
  return `EXECUTE IMMEDIATE _utf8mb4 x'${toHex(statement)}';\n`;
}

/** Shell test that passes if the server answers and has no such rows. */
const testNoRows = (rows: string): Script =>
  sh`[ "$(mariadb --batch --skip-column-names -e ${`SELECT COUNT(*) FROM ${rows}`})" = 0 ]`;

function testDatabasesGone({ name, others }: DroppedDatabase): Script {
  const names = [name, ...others].map((database) => sqlText(toHex(database)));
  return testNoRows(`information_schema.schemata WHERE HEX(schema_name) IN (${names.join(",")})`);
}

/**
 * A database and its account of the same name that are gone, with the listed other databases of that account. Those that are not listed
 * stay. The active server writes the drops to the binary log, behind all that was written there, and the other one must have applied them
 * before its turn.
 */
export const droppedDatabase = lineOperation({
  name: "dropped database",
  state: DroppedDatabase,
  key: ({ name }) => name,
  read(want) {
    // Where the other server has dropped the databases, the account is still there.
    const isAccountGone = testNoRows(`mysql.user WHERE user = ${sqlText(want.name)}`);
    return sh`${includeScript(testDatabasesGone(want))} && ${includeScript(isAccountGone)} && echo yes || echo no`;
  },
  parse: (want, line) => ({ ...want, dropped: line === "yes" }),
  apply(want) {
    const { name, host, others } = want;
    // A table in one of the databases may refer to a table in another.
    const drops = `SET foreign_key_checks = 0;\n${[name, ...others].map(buildDrop).join("")}`;
    const script = sh`set -eu
drops=$(cat)
if [ "$(mariadb --batch --skip-column-names -e 'SELECT @@read_only')" = 0 ]; then
  printf '%s\n' "$drops" | mariadb --batch
fi
mariadb -e ${`SET sql_log_bin=0; DROP USER IF EXISTS ${sqlText(name)}@${sqlText(host)}`}
! ${includeScript(testDatabasesGone(want))} || exit 0
echo 'The database still exists here: the active database has not dropped it, or replication is behind.' >&2
exit 1`;
    return [runScript(script, drops)];
  },
});
