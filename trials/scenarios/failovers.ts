import { setTimeout } from "node:timers/promises";
import type { LabInUse } from "../../harness/lab/in-use/lab-in-use.ts";
import { countStatuses, sendLoadDuring } from "../../harness/serving/load.ts";
import { agent, areAllServed, describeAnswers, findLongestMs, placeOrder, visit } from "./visitors.ts";

/**
 * Visitors order while the active database moves. 60 orders a second alone fill two cores that run nine nodes, and then wait over 2 s
 * without any move. TCP repeats a connection that is held back once a second, so an order that needs under 3 s has waited at most 2 s.
 */
export async function moveDatabase(lab: LabInUse) {
  const answers = await sendLoadDuring(
    () => setTimeout(3000).then(() => lab.harness.type("/failover db demo")),
    20,
    () => placeOrder(lab),
  );
  return {
    ok: areAllServed(answers) && findLongestMs(answers) < 3000,
    statuses: countStatuses(answers),
    figure: describeAnswers(answers),
  };
}

/** A public and a private page of a second each are in demand while the address moves to a balancer whose cache is empty. */
export async function moveBalancer(lab: LabInUse) {
  const path = `/slow.php?ms=1000&run=${Date.now()}`;
  const moved = setTimeout(10_000)
    .then(() => lab.harness.type("/failover lb demo"))
    .then(() => setTimeout(3000));
  // A connection ends with the move. Browsers then ask again.
  const ask = async (page: string) => {
    const answer = await visit(lab, "news", page);
    return answer.status === 0 ? visit(lab, "news", page, { agent: false }) : answer;
  };
  const [shared, personal] = await Promise.all([
    sendLoadDuring(
      () => moved,
      30,
      () => ask(path),
    ),
    sendLoadDuring(
      () => moved,
      8,
      () => ask(`${path}&private`),
    ),
  ]);
  agent.destroy();
  const computed = shared.filter(({ headers }) => headers["x-cache"] === "MISS");
  const misses = computed.length;
  // A connection that is opened during the move waits a second for TCP, so only later ones count.
  const arrivedAt = Math.max(...computed.map(({ at, ms }) => at + ms - 1000));
  const privateMs = findLongestMs(personal.filter(({ at }) => at > arrivedAt));
  const isPrivate = new Set(personal.map(({ body }) => body)).size === personal.length;
  return {
    // Only its first answer tells the new balancer that a page is private.
    ok: areAllServed([...shared, ...personal]) && misses === 2 && privateMs < 2500 && isPrivate,
    statuses: countStatuses([...shared, ...personal]),
    figure: describeAnswers([...shared, ...personal]),
    misses,
    privateMs,
  };
}
