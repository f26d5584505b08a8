import type { Playbook } from "#core/run/playbook.ts";
import { reportSteps } from "./crash-moments.ts";
import type { Version } from "./old-version.ts";
import type { Fault } from "./faults.ts";
import { breakMachines, copySite, openSite, removeSite, type Ending, type OpenSite, type SavedSite } from "./site.ts";

/** A run as `kill -9` leaves it after one of its steps. */
export interface InterruptedRun {
  /** The step that has ended. */
  readonly step: string;
  readonly site: SavedSite;
}

/** What steps of a version's playbooks wait for, and whom they tell that they have ended. */
interface StepWatcher {
  readonly before: () => Promise<unknown>;
  readonly after: (step: string) => void;
}

const idle: StepWatcher = { before: () => Promise.resolve(), after: () => undefined };

/** Lets the steps of all playbooks of a version be watched, by one watcher at a time; returns how to set it. */
export async function watchSteps({ openRegistry }: Version): Promise<(watcher: StepWatcher | null) => void> {
  let watcher = idle;
  const suffix = ", after";
  for (const playbook of (await openRegistry(null)).playbooks) {
    const plain = { ...playbook };
    const run: Playbook["run"] = (durable, input) => {
      const reported = reportSteps(
        durable,
        async (_name, work) => {
          await watcher.before();
          return work();
        },
        (moment) => moment.endsWith(suffix) && watcher.after(moment.slice(0, -suffix.length)),
      );
      return plain.run({ ...reported, services: durable.services, coverage: durable.coverage }, input);
    };
    Object.assign(playbook, { run });
  }
  return (next) => (watcher = next ?? idle);
}

/** How a run starts, and the configuration of the cluster `demo` beside the defaults. */
interface Attempt {
  readonly cluster: object;
  readonly start: (site: OpenSite) => Promise<Ending>;
}

/** Has a run go to its end, and saves the site after each of its steps. */
export async function interruptAfterSteps(
  version: Version,
  watch: Awaited<ReturnType<typeof watchSteps>>,
  { cluster, start }: Attempt,
  {
    from,
    fault,
    wanted,
  }: { readonly from: SavedSite; readonly fault: Fault | undefined; readonly wanted: (step: string) => boolean },
): Promise<{ readonly runs: readonly InterruptedRun[]; readonly ending: Ending; readonly left: SavedSite }> {
  const site = copySite(from);
  if (fault !== undefined) breakMachines(site, fault);
  const open = await openSite(version, site, cluster);
  const runs: InterruptedRun[] = [];
  // No step begins while the site is saved.
  let saving: Promise<unknown> = Promise.resolve();
  watch({
    before: () => saving,
    after: (step) => {
      if (!wanted(step)) return;
      const saved = open.save();
      saving = Promise.all([saving, saved.then((site) => runs.push({ step, site }))]);
    },
  });
  const ending = await start(open);
  watch(null);
  await saving;
  await open.close();
  return { runs, ending, left: site };
}

/** What the people see who follow a run. */
const describe = ({ card, result }: Ending): string => `${result.verdict} ${JSON.stringify(card.facts ?? "")}`;

/** How a run ended after an update; `problem` is `null` where it ended as it should. */
interface Continuation {
  readonly outcome: "done" | "again";
  readonly problem: string | null;
}

/** A run may have left a node out of service. Presses the buttons for nodes that the status has, and those that they lead to, each once. */
async function returnNodes(open: OpenSite): Promise<void> {
  const commands = new Set(["/cluster status demo"]);
  for (const command of commands) {
    const { next = [] } = (await open.type(command)).result;
    for (const button of next) if (button.command.startsWith("/node ")) commands.add(button.command);
  }
}

/** Continues an interrupted run with another version. If that asks for the command again, it is given again. */
export async function continueRun(
  version: Version,
  { site }: InterruptedRun,
  { cluster, start }: Attempt,
): Promise<Continuation> {
  const open = await openSite(version, site, cluster);
  try {
    const [ending] = await open.finish();
    if (ending === undefined) return { outcome: "done", problem: "the run was lost" };
    if (ending.result.ok) return { outcome: "done", problem: null };
    if (!/run (the command|\/cluster rekey demo) again/i.test(describe(ending)))
      return { outcome: "done", problem: describe(ending) };
    await returnNodes(open);
    let again = await start(open);
    if (again.result.verdict.includes("was last built by a version of Nonet before")) {
      await open.type("/cluster build demo");
      again = await start(open);
    }
    // `/cluster scale` refuses where the interrupted run has left nothing to change.
    // `/site remove` refuses once the site has left the blueprint; CHANGELOG.md says how to delete the rest.
    const isRemoved = ending.card.title.startsWith("/site remove") && again.result.verdict.includes(" has no site ");
    const isComplete = again.result.ok || isRemoved || again.result.verdict.includes(" already. Nothing was changed.");
    return { outcome: "again", problem: isComplete ? null : `given again: ${describe(again)}` };
  } catch (error) {
    return { outcome: "done", problem: String(error) };
  } finally {
    await open.close();
    removeSite(site);
  }
}
