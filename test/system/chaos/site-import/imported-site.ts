import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { replaceSite } from "#playbooks/sites/steps/replace-site.ts";
import { serveVersion } from "#playbooks/sites/steps/serve-version.ts";
import { narrowPart, type OnlyOption } from "#playbooks/sites/steps/site-part.ts";
import { findVersion } from "#playbooks/sites/steps/site-versions.ts";
import { copyPrivileges } from "#cluster/database/desired/db-accounts.ts";
import { SiteVersion, type SitePart } from "#features/hosting/sites/ops/site-version.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { runInParallel, type Result, type Run } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { hasApplied } from "#cluster/database/ops/facts/applied-position.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import { openPair, type Pair } from "#test/harness/database/mariadb-pair.ts";
import { openWebMachine, readTree, type SmallDisk, type WebMachine } from "./web-machine.ts";

const site = HostedSite.parse({ name: "blog", domains: ["blog.example.org"] });
const cluster = aCluster({ sites: [site] });

const firstDatabase =
  "CREATE DATABASE site_blog; CREATE TABLE site_blog.old (id int PRIMARY KEY); INSERT INTO site_blog.old VALUES (1)";

/** What the steps of a command have come to. A bot that starts again goes on with them; the same command given again has a journal of its own. */
export class Journal extends Map<string, unknown> {
  readonly run = crypto.randomUUID();
}

/** How an archive is brought in: at once unless it is a preview, and what people chose of it. */
interface ImportOptions {
  readonly isPreview?: boolean;
  readonly choice?: { readonly database?: string; readonly only?: NonNullable<OnlyOption> };
  /** As a restore names it. */
  readonly part?: SitePart;
}

/** A site on real programs, into which archives are brought by the playbook itself. */
export interface ImportedSite {
  readonly web: WebMachine;
  readonly pair: Pair;
  /** `"dark"` when the power was cut before it ended. */
  bring(journal: Journal, archive: string, options?: ImportOptions): Promise<Result | "dark">;
  /** Has visitors get a version that is there. */
  serve(journal: Journal, version: string, only?: OnlyOption): Promise<Result | "dark">;
  /** Files and rows that visitors get. */
  read(): string;
  /** What no version needs. */
  findLeftovers(): readonly string[];
  readFiles(): string;
  /** Asks the database that visitors get. */
  query(sql: string): string;
  /** Puts back the site that was there at first, in both databases. One of its disks may be small. */
  reset(disk?: SmallDisk): void;
  /** Ends the database that accepts writes as a power cut does, and has the other one take over with what it has. */
  failOver(): Promise<void>;
  /** Ends it so, and starts it again. */
  restartDatabase(): Promise<void>;
  close(): Promise<void>;
}

/** The address of the databases, which leads to the one that accepts writes. */
async function openAddress(port: number) {
  let active = 1;
  const open = new Set<Socket>();
  const server = createServer((client) => {
    const database = connect(port, `127.0.1.${active}`);
    for (const [from, to] of [
      [client, database],
      [database, client],
    ] as const) {
      open.add(from);
      from.on("error", () => to.destroy()).on("close", () => open.delete(from) && to.destroy());
      from.pipe(to);
    }
  });
  await once(server.listen(port, "127.0.1.3"), "listening");
  return {
    lead: (to: number) => (active = to),
    async close() {
      open.forEach((socket) => socket.destroy());
      server.close();
      await once(server, "close");
    },
  };
}

/** After a restart of its master, the standby has what was dropped there until it connects again. */
function waitForStandby(pair: Pair): void {
  const position = pair.sql(1, "SELECT @@gtid_binlog_pos");
  if (!pair.read(2, hasApplied(position, 60))) throw new Error(`the standby has not applied ${position}`);
}

/** Adds a site with one page and one row. */
export async function openImportedSite(): Promise<ImportedSite> {
  const pair = await openPair();
  let active = 1;
  const port = pair.sql(1, "SELECT @@port");
  const address = await openAddress(Number(port));
  pair.converge(2, pair.replicates(2));
  pair.sql(
    1,
    `SET GLOBAL read_only = 0; CREATE USER site_blog@'%' IDENTIFIED BY 'secret-s'; GRANT ALL ON site_blog.* TO site_blog@'%';
    GRANT ALL ON \`site\\_blog\\_%\`.* TO site_blog@'%'; CREATE USER site_blog_copy@'%' IDENTIFIED BY 'secret-c';
    GRANT SELECT ON \`site\\_blog\\_%\`.* TO site_blog_copy@'%'; GRANT ${copyPrivileges} ON \`site\\_blog\\_nonet\\_%\`.* TO site_blog_copy@'%';
    SET GLOBAL log_bin_trust_function_creators = 1; ${firstDatabase}`,
  );
  const web = openWebMachine("blog", { host: "127.0.1.3", port });
  const services = {
    clock: { now: Date.now, monotonic: Date.now, sleep: (milliseconds: number) => delay(Math.min(milliseconds, 200)) },
    vault: { archiveAddresses: { reveal: (_: string, source: string) => Promise.resolve(source) } },
  };

  const openRun = (journal: Journal, target = web.connect()): Run => ({
    id: journal.run,
    actor: "alice",
    parallel: runInParallel,
    services: { ...services, connect: () => target } as unknown as Services,
    async step({ name }, work) {
      // There are no balancers that could close the site; closed-sites.test.ts has that.
      if (name === "installed") return "none" as never;
      if (journal.has(name)) return journal.get(name) as never;
      const { signal } = new AbortController();
      const { value } = await work({ services: this.services, signal, shutdownSignal: signal, report: () => {} });
      journal.set(name, value);
      return value as never;
    },
    ask: () => Promise.reject(new Error("an import asks nobody")),
  });
  const untilDark = async (work: Promise<Result>) => Promise.race([work, web.dark().then(() => "dark" as const)]);
  const databases = () => pair.sql(active, "SHOW DATABASES LIKE 'site\\_blog%'").split("\n");
  const live = join(web.files, "site");
  const readFiles = () => readTree(live);
  const versions = join(web.files, "versions");

  async function serve(run: Run, name: string, only: OnlyOption): Promise<Result> {
    const version = await run.step({ name: "version", title: "Find it", value: SiteVersion }, async (context) => ({
      sentence: "",
      value: await findVersion(context, cluster, site, name),
    }));
    return serveVersion(run, cluster, { site, version, part: narrowPart(version.part, only), done: "It is live" });
  }

  return {
    web,
    pair,
    readFiles,
    bring: (journal, archive, { isPreview = false, choice = {}, part } = {}) =>
      untilDark(
        replaceSite(openRun(journal), cluster, site, {
          archive: { source: archive, isCopy: false, choice },
          name: archive,
          isPreview,
          ...(part && { part }),
          command: "",
        }),
      ),
    serve: (journal, version, only) => untilDark(serve(openRun(journal), version, only)),
    query: (sql) => pair.sql(active, `USE site_blog; ${sql}`),
    read() {
      const dump = pair.on(active, "mariadb-dump --skip-comments site_blog");
      return `${readFiles()}${dump.output}${dump.error}`;
    },
    findLeftovers() {
      const names = readdirSync(versions).filter((name) => existsSync(join(versions, name, "version.json")));
      return [
        ...readdirSync(web.files).filter((name) => !["site", "import", "versions"].includes(name)),
        ...readdirSync(join(web.files, "import")).filter((name) => name.startsWith(".")),
        ...readdirSync(web.home, { recursive: true, encoding: "utf8" }),
        ...databases().filter((name) => name !== "site_blog" && !names.includes(name.replace("site_blog_nonet_", ""))),
        // What an import had to say, until the next one.
      ].filter((name) => ![".my.cnf", ".import", ".import/said"].includes(name));
    },
    reset(disk) {
      for (const name of databases()) pair.sql(active, `SET foreign_key_checks = 0; DROP DATABASE ${name}`);
      pair.sql(active, firstDatabase);
      if (active === 1) waitForStandby(pair);
      web.reset({ "index.html": "old" }, disk);
    },
    async restartDatabase() {
      await pair.kill(active);
      await pair.start(active);
      pair.sql(active, "SET GLOBAL read_only = 0");
    },
    async failOver() {
      await pair.kill(active);
      active = 3 - active;
      pair.sql(active, "STOP SLAVE; SET GLOBAL read_only = 0");
      address.lead(active);
    },
    async close() {
      await address.close();
      web.remove();
      await pair.remove();
    },
  };
}
