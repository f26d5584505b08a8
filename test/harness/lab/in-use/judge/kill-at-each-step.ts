import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout } from "node:timers/promises";
import type { RunEventBody } from "#core/run/run-events.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { toPlain } from "#core/util/text.ts";
import { report, type TrialLab } from "#test/harness/lab/open-lab.ts";

/** The events of each run of a site's command that was started since then, by its site. */
function readRuns(demoDir: string, since: string): Map<string, RunEventBody[]> {
  using store = new DatabaseSync(join(demoDir, "nonet.db"), { readOnly: true, timeout: 10_000 });
  const select = `select input ->> 'site' as site, json from runs join events on run_id = id
    where playbook like 'site %' and risk <> 'read' and created_at >= ? order by created_at, seq`;
  const bySite = Map.groupBy(store.prepare(select).all(since), ({ site }) => String(site));
  return new Map(
    [...bySite].map(([site, rows]) => [site, rows.map(({ json }) => JSON.parse(String(json)) as RunEventBody)]),
  );
}

const findEnd = (events: readonly RunEventBody[]) => events.find((event) => event.kind === "run.finished");
const findApproval = (events: readonly RunEventBody[]) => events.findIndex(({ kind }) => kind === "approval.decided");

/**
 * Gives a command, and after its approval ends the bot whenever another step has begun. Each next bot goes on with the run.
 * @param beside commands for other sites that are given at the same time, and have to succeed too
 */
export async function killAtEachStep(
  lab: TrialLab,
  command: string,
  beside: readonly string[] = [],
): ReturnType<TrialLab["type"]> {
  const since = new Date().toISOString();
  // Their answers are lost with the first bot.
  const typing = lab.type(command);
  const typingBeside = Promise.allSettled(beside.map((other) => lab.type(other)));
  const seen = new Set<string>();
  for (const deadline = Date.now() + 15 * minuteMs; Date.now() < deadline; await setTimeout(20)) {
    const runs = readRuns(lab.demoDir, since);
    const [events = [], ...others] = [command, ...beside].map((text) => runs.get(text.split(" ")[3] ?? "") ?? []);
    const end = findEnd(events);
    if (end !== undefined && others.every(findEnd)) {
      const { ok = false, verdict = end.failure?.message, data, text = "", next = [] } = end.result ?? {};
      const failures = others
        .map(findEnd)
        .flatMap((other) =>
          other?.result?.ok === true
            ? []
            : `; beside it: ${toPlain(other?.result?.verdict ?? other?.failure?.message)}`,
        );
      const said = `${command}, through ${seen.size} steps with a killed bot: ${ok ? "done" : "failed"}: ${toPlain(verdict)}${failures.join("")}`;
      report(said);
      await typingBeside;
      return { ...(await typing), said, ok: ok && seen.size > 0 && failures.length === 0, data, text, next };
    }
    // No later bot would be told to approve a plan.
    if ([events, ...others].some((run) => findApproval(run) === -1 && findEnd(run) === undefined)) continue;
    const begun = events
      .slice(findApproval(events))
      .flatMap((event) => (event.kind === "step.started" ? [event.name] : []));
    if (begun.every((name) => seen.has(name))) continue;
    for (const name of begun) seen.add(name);
    report(`  the bot is killed at “${begun.at(-1)}”`);
    await lab.restart();
  }
  throw new Error(`${command} did not end within 15 minutes`);
}
