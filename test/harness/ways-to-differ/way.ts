// Both lists are model-written: the first from MariaDB's manual and Nonet's settings, the second from MariaDB's list of errors, without
// a look at Nonet's code.
import replicationErrors from "./replication-errors.json" with { type: "json" };
import waysToDiffer from "./ways-to-differ.json" with { type: "json" };

/** SQL in the database `site_shop`, by its site or by an administrator on one server; or a crash of the standby. */
export interface WayStep {
  readonly by: "site" | "active" | "standby" | "restart";
  readonly sql?: string;
}

/** A way in which the standby database stops replicating, or comes to differ from the active one. */
export interface Way {
  readonly name: string;
  readonly steps: readonly WayStep[];
  /** A query whose answers differ afterwards. */
  readonly probe: string;
  /** MariaDB's error, where the list names the one with which replication stops. */
  readonly error?: number;
  /** The error with which a repair refuses to begin, and the SQL of a site that does what its message says. */
  readonly refusal?: { readonly code: string; readonly sql: string };
}

export const ways = [...waysToDiffer, ...replicationErrors] as readonly Way[];

/** SQL that creates the account of the site. */
export const siteAccount = "GRANT ALL ON `site\\_shop%`.* TO shop@localhost IDENTIFIED BY 'secret'";

interface Servers {
  runSql(by: WayStep["by"], sql: string): Promise<unknown>;
  restartStandby(): Promise<unknown>;
  /** Waits until the standby has caught up or stopped. */
  settle(): Promise<unknown>;
}

export async function playSteps(steps: readonly WayStep[], servers: Servers): Promise<void> {
  for (const { by, sql = "" } of steps) {
    await (by === "restart" ? servers.restartStandby() : servers.runSql(by, sql));
    await servers.settle();
  }
}

/**
 * A script that dumps the databases of the site with MariaDB's own program. It leaves out what a healthy standby has differently: the
 * next value of `AUTO_INCREMENT`, and that its events are disabled.
 */
export const dumpSites = (client: string, dump: string): string =>
  String.raw`${dump} --force --skip-comments --routines --triggers --events --databases $(${client} -BNe "SHOW DATABASES LIKE 'site\_shop%'") |
sed -E 's/ AUTO_INCREMENT=[0-9]+//; s/PRESERVE (ENABLE|DISABLE ON SLAVE|DISABLE)/PRESERVE/'`;
