/** What a site does to one of its events, and the status that the event has afterwards. */
interface EventCase {
  /** `NAME` stands for a name that differs between the sets of events. */
  readonly sql: string;
  /** Where the statements change it. */
  readonly name?: string;
  readonly status: "ENABLED" | "DISABLED" | "SLAVESIDE_DISABLED";
}

const daily = "ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01 00:00:00'";
const create = `CREATE EVENT NAME ${daily}`;

const cases: readonly EventCase[] = [
  { sql: `${create} DO DO 1`, status: "ENABLED" },
  { sql: `${create} DISABLE DO DO 1`, status: "DISABLED" },
  { sql: `${create} DISABLE ON SLAVE DO DO 1`, status: "SLAVESIDE_DISABLED" },
  { sql: `${create} DO DO 1; ALTER EVENT NAME DISABLE`, status: "DISABLED" },
  { sql: `${create} DISABLE DO DO 1; alter event NAME enable`, status: "ENABLED" },
  {
    sql: `${create} DISABLE DO DO 1; ALTER EVENT NAME COMMENT 'it''s \\' ENABLE' DO SELECT 1 enable`,
    status: "DISABLED",
  },
  { sql: `${create} DO DO 1; ALTER EVENT NAME /* DISABLE */ ${daily} -- DISABLE\n`, status: "ENABLED" },
  { sql: `${create} DISABLE DO DO 1; ALTER EVENT NAME RENAME TO NAME_b`, name: "NAME_b", status: "DISABLED" },
  { sql: `${create} DO DO 1; ALTER EVENT NAME RENAME TO NAME_b`, name: "NAME_b", status: "ENABLED" },
  { sql: `${create} DISABLE DO DO 1; CREATE EVENT IF NOT EXISTS NAME ${daily} DO DO 1`, status: "DISABLED" },
  { sql: `${create} DISABLE DO DO 1; CREATE OR REPLACE EVENT NAME ${daily} DO DO 1`, status: "ENABLED" },
  { sql: `${create} DISABLE DO DO 1; DROP EVENT NAME; ${create} DO DO 1`, status: "ENABLED" },
  { sql: `/*!50106 CREATE*/ /*!50106 EVENT NAME ${daily} DISABLE DO DO 1 */`, status: "DISABLED" },
  { sql: `${create} /*!999999 DISABLE */ DO DO 1`, status: "ENABLED" },
  { sql: `${create} DO DO 1; EXECUTE IMMEDIATE 'ALTER EVENT NAME DISABLE'`, status: "DISABLED" },
  { sql: `CREATE EVENT \`NAME.Ü \`\`disable\` ${daily} DO DO '👍'`, name: "NAME.Ü `disable", status: "ENABLED" },
  { sql: `SET NAMES latin1; ${create} DO DO 'ü'; SET NAMES utf8mb4`, status: "ENABLED" },
  {
    sql: `SET sql_mode = 'ANSI_QUOTES'; CREATE EVENT "NAME" ${daily} DO DO 1; SET sql_mode = DEFAULT`,
    status: "ENABLED",
  },
];

/** Statements that make events of all kinds in a database, and the status that each must have, by its name. */
export function describeEvents(database: string, prefix: string) {
  const named = cases.map(({ sql, name = "NAME", status }, at) => {
    const fill = (text: string) => text.replaceAll(/\bNAME(?=\b|_)/g, `${prefix}${at}`);
    return { sql: fill(sql), name: fill(name), status };
  });
  return {
    sql: `SET NAMES utf8mb4; USE ${database}; ${named.map(({ sql }) => `${sql};`).join("\n")}`,
    statuses: Object.fromEntries(named.map(({ name, status }) => [name, status])),
  };
}

/** Prints name and status of each event of a database. */
export const selectStatuses = (database: string): string =>
  `SET NAMES utf8mb4; SELECT name, status FROM mysql.event WHERE db = '${database}'`;

export const parseStatuses = (output: string): Record<string, string> =>
  Object.fromEntries([...output.matchAll(/^(.+)\t(\w+)$/gm)].map(([, name = "", status = ""]) => [name, status]));
