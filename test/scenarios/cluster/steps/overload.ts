import { constants } from "node:os";
import { setTimeout } from "node:timers/promises";
import type { LabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { usualSites } from "#test/harness/lab/in-use/sites.ts";
import { measureWait } from "#test/harness/poll-until.ts";
import { countStatuses, sendLoadDuring, sendLoadFor, type Answer } from "#test/harness/serving/load.ts";
import { uplink } from "#packages/lab/src/network.ts";
import { addSubject, parseAlertKey } from "#core/monitoring/alert-kinds.ts";
import { ownFiles } from "#features/hosting/sites/ops/site-folders.ts";
import { isConcern } from "#features/hosting/traffic/checks/load.ts";
import { mayLackNodes } from "#features/nights/checks/proofs.ts";
import { listOpenAlerts, type OpenAlert } from "./alerts.ts";
import { watchPairs } from "./faults.ts";
import { areAllServed, countServed, describeAnswers, findLongestMs, placeOrder, askLabSite } from "./visitors.ts";
import { nameResource } from "#features/hosting/capacity/resources.ts";
import type { Capacity } from "#core/monitoring/capacity.ts";

/** Two web servers with ten workers each serve a page of two seconds so often in a second. */
const capacity = 10;
const slowPath = "/slow.php?ms=2000";

/** Five times the capacity, for so many seconds and until the alert comes. */
export async function sendRush(lab: LabInUse, seconds = 30) {
  const arePairsUnchanged = await watchPairs(lab);
  let alertSeconds: number | null = null;
  let alerts: OpenAlert[] = [];
  const waitForAlert = async () => {
    alertSeconds = await measureWait(120, async () => {
      await setTimeout(2000);
      alerts = await listOpenAlerts(lab);
      return alerts.some(({ key }) => parseAlertKey(key).kind === "site overloaded");
    });
    await lab.type("/cluster status demo");
  };
  const rush = () => Promise.all([waitForAlert(), setTimeout(1000 * seconds)]);
  const answers = await sendLoadDuring(rush, 5 * capacity, () => askLabSite(lab, "store", slowPath));
  await setTimeout(Math.max(0, (answers.at(-1)?.at ?? 0) + 5000 - performance.now()));
  const afterwards = await sendLoadFor(2, 5, () => askLabSite(lab, "store", "/"));
  const ofCapacity = countServed(answers) / (answers.length / 5);
  // The others have left.
  const hasNoErrors = answers.every(({ status }) => status === 200 || status === 0);
  const mayGrowAtNight = alerts
    .map(addSubject)
    .filter(isConcern)
    .every((alert) => mayLackNodes(alert, true));
  const hasNoRoleMoved = await arePairsUnchanged();
  return {
    hasNoRoleMoved,
    ok:
      hasNoRoleMoved &&
      ofCapacity >= 0.9 &&
      hasNoErrors &&
      areAllServed(afterwards) &&
      findLongestMs(afterwards) < 1000 &&
      alertSeconds !== null &&
      mayGrowAtNight,
    mayGrowAtNight,
    figure: `${Math.round(100 * ofCapacity)} % of the capacity served; an alert after ${String(alertSeconds)} s`,
    statuses: countStatuses(answers),
    afterwardsMs: findLongestMs(afterwards),
    alertSeconds,
    alerts: alerts.map(({ title }) => title),
  };
}

/** A site uses nearly all its workers, until `/cluster capacity` says so. */
export async function askForCapacity(lab: LabInUse) {
  const isNamed = async () => {
    await setTimeout(5000);
    const { peaks } = (await lab.harness.answer("/cluster capacity demo")).data as Capacity;
    return peaks.some((peak) => nameResource(peak) === "web workers store" && peak.share > 0.7);
  };
  const named = measureWait(360, isNamed);
  await sendLoadDuring(
    () => named,
    0.9 * capacity,
    () => askLabSite(lab, "store", slowPath),
  );
  return { ok: (await named) !== null };
}

/** Ten seconds of work at once, beside a slow upload and a slow download. */
export async function sendBurst(lab: LabInUse) {
  const file = `${ownFiles(usualSites[0])}/large.zip`;
  const curl = `curl -sfk -o /dev/null -w '%{http_code} ' --limit-rate 1M --resolve store.example.com:443:${lab.address} https://store.example.com`;
  await lab.harness.runOnWeb(`truncate -s 15M ${file}; chmod 644 ${file}`);
  const [transfers, ...answers] = await Promise.all([
    lab.harness.run("admin1", `${curl}/large.zip & head -c 15M /dev/zero | ${curl}/slow.php?ms=0 -F file=@-; wait $!`),
    ...Array.from({ length: 10 * capacity }, () => askLabSite(lab, "store", slowPath, { patienceMs: 60_000 })),
  ]);
  await lab.harness.runOnWeb(`rm ${file}`);
  return { ok: areAllServed(answers) && transfers === "200 200 ", statuses: countStatuses(answers), transfers };
}

/** One client asks for many slow pages. All are served, and another client waits only for the next free worker. */
export async function sendCrowd(lab: LabInUse, { pages, atOnce, ms }: Record<"pages" | "atOnce" | "ms", number>) {
  const crowd: Answer[] = [];
  const question = { patienceMs: 60_000, localAddress: uplink(lab.harness.lab.net).stranger };
  const askInTurn = async () => {
    for (let count = 0; count < pages / atOnce; count++)
      crowd.push(await askLabSite(lab, "store", `/slow.php?ms=${ms}`, question));
  };
  const others = await sendLoadDuring(
    () => Promise.all(Array.from({ length: atOnce }, askInTurn)),
    4,
    () => askLabSite(lab, "store", "/"),
  );
  const othersMs = findLongestMs(others);
  return {
    ok: areAllServed([...crowd, ...others]) && othersMs < ms + 1000,
    crowd: countStatuses(crowd),
    others: countStatuses(others),
    figure: describeAnswers(others),
  };
}

/** The cached site gets 90 visitors a second for pages of 30 s. Its front page stays in the cache. */
export async function hangNeighbour(lab: LabInUse) {
  await askLabSite(lab, "news", "/");
  const [hanging, cached, neighbour] = await Promise.all([
    sendLoadFor(50, 90, (number) =>
      askLabSite(lab, "news", `/slow.php?ms=30000&page=${number}`, { patienceMs: 60_000 }),
    ),
    sendLoadFor(50, 2, () => askLabSite(lab, "news", "/")),
    sendLoadFor(50, 5, () => askLabSite(lab, "store", "/")),
  ]);
  return {
    ok: areAllServed(neighbour) && areAllServed(cached),
    hanging: countStatuses(hanging),
    cached: countStatuses(cached),
    neighbour: countStatuses(neighbour),
    figure: describeAnswers(neighbour),
  };
}

/** Gives the cached site a page that takes all that it can get, and holds it for five seconds. */
async function addGreedyPage(lab: LabInUse, name: string, code: string) {
  const file = `${ownFiles(usualSites[1])}/${name}`;
  await lab.harness.runOnWeb(`cat >${file}; chmod 644 ${file}`, `<?php ${code} sleep(5); http_response_code(507);`);
  return {
    ask: () => askLabSite(lab, "news", `/${name}`, { method: "POST", patienceMs: 90_000 }),
    [Symbol.asyncDispose]: async () => void (await lab.harness.runOnWeb(`rm ${file}`)),
  };
}

export async function useUpConnections(lab: LabInUse) {
  const code = `mysqli_report(MYSQLI_REPORT_OFF);
while ($taken[] = @mysqli_connect(getenv('DB_HOST'), getenv('DB_USERNAME'), getenv('DB_PASSWORD')));`;
  await using page = await addGreedyPage(lab, "connections.php", code);
  const [greedy, neighbour] = await Promise.all([
    sendLoadFor(15, 1, page.ask),
    sendLoadFor(20, 4, () => placeOrder(lab)),
  ]);
  return {
    ok: areAllServed(neighbour) && greedy.some(({ status }) => status === 507),
    greedy: countStatuses(greedy),
    neighbour: countStatuses(neighbour),
    figure: describeAnswers(neighbour),
  };
}

/**
 * The site's own limit has to end the page, before the machine runs out. Containers may not enforce it. It is one request,
 * because User Mode Linux needs minutes for the page faults of many.
 */
export async function useUpMemory(lab: LabInUse) {
  const code = "ini_set('memory_limit', '-1'); for (;;) $taken[] = str_repeat('a', 1 << 20);";
  await using page = await addGreedyPage(lab, "memory.php", code);
  const readEvents = `awk '$1 == "oom" { print $2 }' /sys/fs/cgroup/sites.slice/sites-news.slice/memory.events.local`;
  const countLimitsReached = async () => {
    const counts = await Promise.all(lab.harness.listServingWebs().map((web) => lab.harness.run(web, readEvents)));
    return counts.reduce((sum, count) => sum + Number(count), 0);
  };
  const before = await countLimitsReached();
  const greedy = page.ask();
  const neighbour = await sendLoadDuring(
    () => greedy,
    1,
    () => placeOrder(lab),
  );
  const { status } = await greedy;
  const limitsReached = (await countLimitsReached()) - before;
  return {
    ok: areAllServed(neighbour) && status === 502 && limitsReached > 0,
    status,
    limitsReached,
    figure: describeAnswers(neighbour),
  };
}

/** One site's sessions take all inodes that it can get. They are made on the storage node: over NFS that takes far longer. */
export async function useUpInodes(lab: LabInUse) {
  const { harness } = lab;
  const storage = (await harness.active("nfs")).name;
  const enter = `cd "$(findmnt -fno TARGET /dev/drbd0)"; cd "$(find . -maxdepth 4 -path '*/${usualSites[1].name}/sessions')"`;
  const fill = "mkdir flood; cd flood; perl -e '1 while open my $file, q(>), ++$n; print $! + 0'";
  const asSite = "setpriv --reuid=$(stat -c %u .) --regid=$(stat -c %g .) --clear-groups sh -e";
  const errno = Number(await harness.run(storage, `systemctl start nonet-limit-sites; ${enter}; ${asSite}`, fill));
  const neighbour = await sendLoadFor(10, 2, () => placeOrder(lab));
  await harness.run(storage, `${enter}; rm -r flood`);
  return {
    ok: errno === constants.errno.EDQUOT && areAllServed(neighbour),
    errno,
    neighbour: countStatuses(neighbour),
  };
}
