import { setTimeout } from "node:timers/promises";
import { z } from "zod";
import type { PlainResult } from "#core/run/playbook.ts";
import { toFailure } from "#core/util/errors.ts";
import { findViolations, isFailing, type Excuses, type Violation } from "./invariants.ts";
import { edits, formatStep, type Interruption, type Step } from "./steps.ts";
import type { Testbed } from "./testbed.ts";

const RunData = z.object({ code: z.string().optional() });
const EmptyPlan = z.object({ creates: z.literal(0), changes: z.literal(0) });

/** How runs fail that get in each other's way. */
const collisionCodes = ["superseded", "node_busy", "not_converged", "not_in_plan", "playbook_changed"];

/** Eight steps can take eight nodes out, and a button may first lead to another one. */
const maxPresses = 16;

const listOffers = ({ next = [] }: PlainResult): string[] => next.map(({ command }) => command);

/**
 * Plays steps until one of them violates an invariant. Then it presses the offered buttons, which must lead to a healthy cluster
 * with an empty plan. Returns the violations.
 */
export async function playSequence(
  testbed: Testbed,
  steps: readonly Step[],
  log: (line: string) => void,
): Promise<Violation[]> {
  const { faults } = testbed;
  const violations: Violation[] = [];
  const excuses: Excuses = { hasLostRole: false, hasPaused: false };
  const keys = new Map<string, unknown>();
  /** The buttons under the last run, if it failed. */
  let followUps: string[] = [];

  const ask = (text: string): Promise<PlainResult> =>
    testbed.type(text).catch((error: unknown) => {
      const { code, message, next = [] } = toFailure(error);
      return { ok: false, verdict: message, next, data: { code } };
    });

  async function runCommand(text: string, interruption?: Interruption): Promise<void> {
    let result = await Promise.race([faults.plan(interruption), ask(text)]);
    void faults.plan(undefined);
    if (typeof result === "string") {
      log("  the bot is killed");
      await testbed.restart(Object.fromEntries(keys));
      result = await ask(`/runs show ${result}`);
    }
    noteResult(text, result);
  }

  /** Returns the code of the error, if there is one. */
  function noteResult(text: string, result: PlainResult): string | undefined {
    const { code } = RunData.parse(result.data ?? {});
    log(`  ${result.ok ? "done" : (code ?? "failed")}: ${result.verdict} [${listOffers(result).join(", ")}]`);
    if (code === "internal") violations.push({ code: "crash", detail: `${text}: ${result.verdict}` });
    excuses.hasPaused ||= text.includes("/site pause");
    followUps = result.ok && !text.startsWith("/inspect") ? [] : listOffers(result);
    return code;
  }

  const isAsPlanned = async () => EmptyPlan.safeParse((await ask("/cluster plan demo")).data).success;

  /** Each run must end as it would alone: after one approval, by no fault of another, and with all of its changes on the nodes. */
  async function runOverlapping(texts: readonly string[], interruption?: Interruption): Promise<void> {
    const wasAsPlanned = await isAsPlanned();
    const earlier = (await faults.listSiteRuns()).length;
    const listRuns = async () => (await faults.listSiteRuns()).slice(earlier);
    let results = await Promise.race([faults.plan(interruption), Promise.all(texts.map(ask))]);
    void faults.plan(undefined);
    if (typeof results === "string") {
      log("  the bot is killed");
      await testbed.restart(Object.fromEntries(keys));
      results = await Promise.all((await listRuns()).map(({ id }) => ask(`/runs show ${id}`)));
    }
    const detail = texts.join(" & ");
    for (const result of results) {
      if (collisionCodes.includes(noteResult(detail, result) ?? ""))
        violations.push({ code: "collision", detail: `${detail}: ${result.verdict}` });
    }
    followUps = results.flatMap((result) => (result.ok ? [] : listOffers(result)));
    // A change that fails may leave nodes otherwise than the plans of the others have found them.
    if (!wasAsPlanned || interruption?.kind === "fail") return;
    if ((await listRuns()).some(({ approvals }) => approvals > 1))
      violations.push({ code: "collision", detail: `${detail}: a run has asked twice` });
    const isWhole = (await faults.listNodes()).every(({ isOn, isInService }) => isOn && isInService);
    if (isWhole && !(await isAsPlanned()))
      violations.push({ code: "collision", detail: `${detail}: the nodes differ from the blueprint` });
  }

  async function switchOff(node: string): Promise<void> {
    await faults.switchOff(node);
    const nodes = await faults.listNodes();
    const countOn = (role: string) => nodes.filter((one) => one.role === role && one.isOn).length;
    const isServed = (role: string) => nodes.some((one) => one.role === role && one.isOn && one.isInService);
    const lacksQuorum = countOn("admin") === 0 && ["lb", "db", "nfs"].some((role) => countOn(role) < 2);
    excuses.hasLostRole ||= lacksQuorum || !["lb", "web", "db", "nfs"].every(isServed);
  }

  async function takeStep(step: Step): Promise<void> {
    log(formatStep(step));
    if (step.kind === "command") return runCommand(step.text, step.interruption);
    if (step.kind === "overlap") return runOverlapping(step.texts, step.interruption);
    if (step.kind === "off") return switchOff(step.node);
    if (!keys.delete(step.key)) keys.set(step.key, edits[step.key]);
    return testbed.restart(Object.fromEntries(keys));
  }

  /** Returns the status, once the invariants hold and it is as awaited, or the time to settle is over. */
  async function checkInvariants(isAwaited = (_status: PlainResult) => true): Promise<PlainResult> {
    const deadline = performance.now() + testbed.settleSeconds * 1000;
    for (;;) {
      const visit = await testbed.visit();
      const status = await ask("/cluster status demo");
      const found = await findViolations(testbed, visit, status, excuses);
      if ((found.length === 0 && isAwaited(status)) || performance.now() >= deadline) {
        log(`  status: ${status.brief?.verdict ?? status.verdict} [${listOffers(status).join(", ")}]`);
        excuses.hasLostRole &&= isFailing(visit) || !status.ok;
        violations.push(...found);
        return status;
      }
      log(`  settling: ${found[0]?.detail ?? status.verdict}`);
      await setTimeout(2000);
    }
  }

  /** The buttons that lead on from here; `null` when all is well. */
  async function findButtons(status: PlainResult): Promise<string[] | null> {
    const isWhole = status.ok && (await faults.listNodes()).every(({ isOn, isInService }) => isOn && isInService);
    if (!isWhole) return [...followUps, ...listOffers(status)];
    const plan = await ask("/cluster plan demo");
    if (EmptyPlan.safeParse(plan.data).success) return null;
    log(`  plan: ${plan.verdict} ${plan.table?.rows[0]?.slice(0, 2).join(" ") ?? ""}`);
    return [...followUps, ...listOffers(plan)];
  }

  let status: PlainResult | undefined;
  for (const step of steps) {
    await takeStep(step);
    status = await checkInvariants();
    if (violations.length > 0) break;
  }

  // Nobody wants the refused commands of the sequence any more.
  followUps = [];
  const pressed: string[] = [];
  const countPresses = (command: string) => pressed.filter((one) => one === command).length;
  let hasWaited = false;
  while (status !== undefined) {
    const buttons = await findButtons(status);
    if (buttons === null) break;
    const [button] = buttons.toSorted((a, b) => countPresses(a) - countPresses(b));
    // What no new button helps against may pass by itself, as a copy that catches up does.
    if (!status.ok && !hasWaited && (button === undefined || countPresses(button) > 0)) {
      status = await checkInvariants(({ ok }) => ok);
      hasWaited = true;
      continue;
    }
    if (button === undefined || countPresses(button) === 3 || pressed.length === maxPresses)
      return [...violations, { code: "dead_end", detail: `${status.verdict} Pressed: ${pressed.join(", ")}` }];
    log(`press ${button}`);
    pressed.push(button);
    hasWaited = false;
    await runCommand(button);
    status = await checkInvariants();
  }
  return violations;
}
