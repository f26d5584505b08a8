import type { Cluster } from "#core/cluster/cluster.ts";
import type { NoticeInput } from "#core/monitoring/notice.ts";
import { endSentence, joinWithAnd } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import { returnDelay, type BookedServer, type ReturnDelay } from "#features/nights/records.ts";
import { describeReturn, groupReturns, nameWeb } from "#features/nights/temporary-servers.ts";
import type { NightDependencies } from "./dependencies.ts";

const delayKey = (cluster: string): string => `return delayed:${cluster}`;

/**
 * Stores for the status why servers stay after their time. Unless that is expected, a notice says it whenever its kind changes.
 * Earlier cards get the reason of now, also acknowledged ones.
 */
export async function reportDelay(
  { services, engine }: NightDependencies,
  cluster: Cluster,
  due: readonly BookedServer[],
  delay: ReturnDelay,
  { isExpected }: { readonly isExpected: boolean },
): Promise<void> {
  const { name } = cluster.blueprint;
  const before = await returnDelay.read(services.snapshots, name);
  const isNews = !isExpected && before?.reported !== delay.code;
  const notice = describeDelay(cluster, due, delay);
  if (before !== null && before.why !== delay.why) await engine.notices.update(notice);
  if (isNews) await engine.notices.raise(notice);

  const reported = isNews ? delay.code : (before?.reported ?? null);
  if (isNews || before?.why !== delay.why) await returnDelay.write(services.snapshots, name, { ...delay, reported });
}

function describeDelay(
  { blueprint: { name } }: Cluster,
  due: readonly BookedServer[],
  { why }: ReturnDelay,
): NoticeInput {
  const numbers = due.map(({ index }) => index);
  const scaleTo = (count: number) => `/cluster scale ${name} web ${count}`;
  const waiting = endSentence(
    compose`Nonet has postponed ${joinWithAnd(groupReturns(due).map(describeReturn))}, because ${why}`,
  );
  return {
    topic: "watch",
    key: delayKey(name),
    severity: "warning",
    cluster: name,
    title: `${name}: ${joinWithAnd(due.map(nameWeb))} ${due.length === 1 ? "stays" : "stay"} longer than scheduled`,
    text: compose`${waiting} Nonet will scale back automatically once it can. Until then, each server is still billed.`,
    next: [
      { command: `${scaleTo(Math.max(...numbers))} for 1d`, label: "Keep for another day" },
      { command: scaleTo(Math.min(...numbers) - 1), label: "Scale back now" },
    ],
  };
}

export async function clearDelay(
  { services, engine }: NightDependencies,
  name: string,
  outcome: string,
): Promise<void> {
  if ((await returnDelay.read(services.snapshots, name)) === null) return;
  await engine.notices.resolve(delayKey(name), outcome);
  await returnDelay.write(services.snapshots, name, null);
}

/** People would otherwise rely on the return. */
export function reportOverruled(
  { engine }: NightDependencies,
  name: string,
  servers: readonly BookedServer[],
): Promise<void> {
  return engine.notices.raise({
    topic: "watch",
    key: `return cancelled:${name}`,
    severity: "warning",
    cluster: name,
    title: `${name}: Nonet will not delete ${joinWithAnd(servers.map(nameWeb))}`,
    text: compose`“nodes.web.count” in nonet.yaml has changed, which cancels ${joinWithAnd(groupReturns(servers).map(describeReturn))}.`,
    next: [{ command: `/cluster plan ${name}`, label: "Show what differs" }],
  });
}
