import { z } from "zod";
import { runScript, sh } from "../../../core/cluster/shell.ts";
import { lineOperation } from "../../../core/cluster/operation-helpers.ts";
import { sqlText } from "./sql.ts";

const EndedSession = z.strictObject({
  id: z.int().positive(),
  host: z.string(),
  /** What it must still be doing: the transaction that began in this second, or this query. */
  transactionSince: z.number().nullable(),
  queryId: z.number().nullable(),
  ended: z.boolean(),
});
type EndedSession = z.infer<typeof EndedSession>;

/** Selects the session while it does the same. One that was killed may take long to roll back. */
const fromSession = ({ id, host, transactionSince, queryId }: EndedSession): string =>
  [
    `FROM information_schema.processlist WHERE id = ${id} AND host = ${sqlText(host)} AND command <> 'Killed'`,
    ...(queryId === null ? [] : [`query_id = ${queryId} AND command <> 'Sleep'`]),
    ...(transactionSince === null
      ? []
      : [
          `EXISTS (SELECT 1 FROM information_schema.innodb_trx WHERE trx_mysql_thread_id = ${id} AND UNIX_TIMESTAMP(trx_started) = ${transactionSince})`,
        ]),
  ].join(" AND ");

/**
 * One session waits for the standby's confirmation on behalf of a whole group of commits. If it is killed, MariaDB acknowledges all the
 * others unconfirmed. So the server itself waits, five seconds at most, for a moment in which no commit waits, and kills it then.
 */
const killWhenSafe = (want: EndedSession): string => `DELIMITER //
BEGIN NOT ATOMIC
  DECLARE tries INT DEFAULT 0;
  WHILE (SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'RPL_SEMI_SYNC_MASTER_WAIT_SESSIONS') > 0
    OR EXISTS (SELECT 1 FROM information_schema.processlist WHERE id = ${want.id} AND (state LIKE '%commit%' OR state LIKE '%semi-sync%'))
  DO
    SET tries = tries + 1;
    IF tries > 250 THEN
      SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'Commits wait for the standby, and ending a session now could acknowledge them unconfirmed';
    END IF;
    DO SLEEP(0.02);
  END WHILE;
  IF EXISTS (SELECT 1 ${fromSession(want)}) THEN KILL CONNECTION ${want.id}; END IF;
END//
`;

/** A session that no longer does what people saw it do. */
export const endedSession = lineOperation({
  name: "database session",
  state: EndedSession,
  key: ({ id }) => String(id),
  read: (want) => sh`mariadb --batch --skip-column-names -e ${`SELECT COUNT(*) ${fromSession(want)}`}`,
  parse: (want, line) => ({ ...want, ended: line === "0" }),
  apply: (want) => [runScript(sh`mariadb --batch`, killWhenSafe(want))],
});
