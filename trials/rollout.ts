import { prefer } from "../harness/lab/prefer.ts";
import { buildWithRelease } from "../harness/lab/built-by-release.ts";
import { parseArgs } from "node:util";
import { z } from "zod";
import { onNode } from "../harness/lab/on-nodes.ts";
import { openLabInUse } from "../harness/lab/in-use/lab-in-use.ts";
import { report, runParts } from "../harness/lab/open-lab.ts";
import { startWriters } from "../harness/lab/writers.ts";
import type { Json } from "../src/core/util/json.ts";
import { interruptUpdate } from "./rollout/interrupted-update.ts";

/**
 * `npm run trial -- rollout [--from COMMIT] [PART…]`: changes a cluster that serves, under writers. With `--from`, that version builds
 * it in an empty lab, and the part `update` is the first build of today's. The part `interrupted-update` takes its place when named.
 */
const { values, positionals } = parseArgs({ allowPositionals: true, options: { from: { type: "string" } } });
const shop = { name: "shop", domains: ["shop.example.org"] };
if (values.from !== undefined) buildWithRelease(values.from, [shop]);
const lab = await openLabInUse({ sites: [shop], keepsCluster: true });
const { harness, type } = lab;
const nodes = [...harness.regionalNodes.map(({ name }) => name), "admin1"];
const run = (node: string, script: string) => onNode(lab.stateDir, node, ["sh", "-ec", script]);
const runOnRole = (role: "lb" | "db" | "web", script: string) =>
  Promise.all(harness.names(role).map((node) => run(node, script)));
await run("web1", "cd /srv/www/sites/shop/files/site && echo '<?php echo 1;' >index.php && chmod 644 index.php");

const Outage = z.object({ outage: z.looseObject({}).catchall(z.object({ gap_ms: z.number() }).catch({ gap_ms: 0 })) });
const readLongestGap = (data: Json | undefined): number =>
  Math.max(0, ...Object.values(Outage.safeParse(data).data?.outage ?? {}).map(({ gap_ms }) => gap_ms));

/** Each start of a service that runs: `db1 mariadb.service 4f2a…`. Those of Pacemaker's standby and of logins are left out. */
async function listStarts(): Promise<string[]> {
  const script = `systemctl list-units --type service --state running --plain --no-legend | cut -d' ' -f1 |
  xargs systemctl show -p Id -p InvocationID --value | paste - - -`;
  const lists = nodes.map(async (node) =>
    (await run(node, script))
      .trim()
      .split("\n")
      .map((line) => `${node} ${line.trim().replace("\t", " ")}`),
  );
  return (await Promise.all(lists)).flat();
}

/** Builds under writers, and finds the services that restarted although the plan did not say so. */
async function buildUnderWriters() {
  // Emulated nodes have little time left beside the build's own probes, so Nagios pauses.
  const resumeNagios = await prefer(lab.stateDir, []);
  const writers = await startWriters(harness, { rowsPerSecond: harness.lab.isSmall ? 20 : 3 });
  const before = await listStarts();
  const built = await type("/cluster build demo");
  const written = await writers.finish();
  await resumeNagios();
  const after = await listStarts();
  report(built.plan);
  const restarted = before.filter((start) => !after.includes(start)).map((start) => start.split(" ", 2));
  const isPlanned = ([node = "", unit = ""]: string[]) =>
    built.plan.split("\n").some((line) => line.split(":")[0]?.includes(node) === true && line.includes(unit));
  const unplanned = restarted
    .filter((one) => !isPlanned(one) && !/^(nonet-trial-|user@)/.test(one[1] ?? ""))
    .map((one) => one.join(" "));
  return { built, written, restarted: restarted.length, unplanned };
}

const isConverged = async (): Promise<boolean> => (await type("/cluster plan demo")).said.includes("No changes");

async function update() {
  const { built, written, restarted, unplanned } = await buildUnderWriters();
  const ok = built.ok && written.lost === 0 && unplanned.length === 0 && (await isConverged());
  return { ok, from: values.from, restarted, unplanned, gapMs: readLongestGap(built.data), written };
}

const managedFiles = {
  mariadb: ["db", "echo tmp_table_size=64M >>/etc/mysql/mariadb.conf.d/90-nonet.cnf"],
  frr: ["lb", "echo log syslog debugging >>/etc/frr/frr.conf"],
  balancer: ["lb", "echo 'timer_resolution 100ms;' >>/etc/nginx/nginx.conf"],
  nginx: ["web", "echo 'timer_resolution 100ms;' >>/etc/nginx/nginx.conf"],
} as const;

/** All four kinds in one build, against planned failovers. */
async function settings() {
  const failovers = [await type("/failover db demo"), await type("/failover lb demo")];
  const failoverMs = Math.max(...failovers.map(({ data }) => readLongestGap(data)));
  for (const [role, script] of Object.values(managedFiles)) await runOnRole(role, script);
  await lab.edit({ sites: [{ ...shop, php: { max_input_vars: 1000 + (Date.now() % 1000) } }] });
  const { built, written, restarted, unplanned } = await buildUnderWriters();
  const gapMs = readLongestGap(built.data);
  const ok =
    built.ok && written.lost === 0 && gapMs <= 2 * failoverMs && unplanned.length === 0 && (await isConverged());
  await lab.edit({});
  await type("/cluster build demo");
  return { ok, failoverMs, gapMs, restarted, unplanned, written };
}

/** A build that has to fail, and to leave all files of all nodes as they were. */
async function breakSetting(
  edits: object,
  foreignFile?: { role: "db" | "web"; path: string; text: string; changed: string },
) {
  const sumFiles = () =>
    Promise.all(
      nodes.map((node) =>
        run(
          node,
          "find /etc/mysql /etc/nginx /etc/frr /etc/nonet -name '*.c*nf' ! -path '*/trusted/*' 2>/dev/null | sort | xargs -r cat | sha256sum",
        ),
      ),
    );
  if (foreignFile)
    await runOnRole(foreignFile.role, `echo '${foreignFile.text}' >${foreignFile.path}; ${foreignFile.changed}`);
  await lab.edit(edits);
  const before = await sumFiles();
  const { built, written } = await buildUnderWriters();
  const after = await sumFiles();
  const changed = nodes.filter((_, at) => before[at] !== after[at]);
  const status = await harness.status();
  if (foreignFile) await runOnRole(foreignFile.role, `rm ${foreignFile.path}`);
  await lab.edit({});
  const isMended = (await type("/cluster build demo")).ok;
  const ok = !built.ok && changed.length === 0 && written.lost === 0 && status === "consistent" && isMended;
  return { ok, changed, status, written };
}

await runParts(
  "rollout",
  {
    ...(values.from !== undefined && { update }),
    ...(positionals.includes("interrupted-update") && { "interrupted-update": () => interruptUpdate(lab) }),
    settings,
    "broken-mariadb": () =>
      breakSetting(
        {},
        {
          role: "db",
          path: "/etc/mysql/mariadb.conf.d/99-own.cnf",
          text: "[mariadbd]\nno_such = 1",
          changed: managedFiles.mariadb[1],
        },
      ),
    "broken-nginx": () =>
      breakSetting(
        {},
        {
          role: "web",
          path: "/etc/nginx/modules-enabled/own.conf",
          text: "no_such 1;",
          changed: managedFiles.nginx[1],
        },
      ),
    "broken-frr": () => breakSetting({ network: { dataCentre: 99 } }),
    "broken-php": () => breakSetting({ sites: [{ ...shop, php: { auto_prepend_file: "/nope.php" } }] }),
  },
  positionals,
);
await lab.finish();
