import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout } from "node:timers/promises";
import type { RunEventBody } from "../../../../../src/core/run/run-events.ts";
import { minuteMs } from "../../../../../src/core/util/time-units.ts";
import { report, type TrialLab } from "../../open-lab.ts";

/** The events of the first run of a site's command that was started since then. */
function readRun(demoDir: string, since: string): RunEventBody[] {
  using store = new DatabaseSync(join(demoDir, "nonet.db"), { readOnly: true, timeout: 10_000 });
  const run = "select id from runs where playbook like 'site %' and created_at >= ? order by created_at limit 1";
  const rows = store.prepare(`select json from events where run_id = (${run}) order by seq`).all(since);
  return rows.map(({ json }) => JSON.parse(String(json)) as RunEventBody);
}

/** Gives a command, and after its approval ends the bot whenever another step has begun. Each next bot goes on with the run. */
export async function killAtEachStep(lab: TrialLab, command: string): ReturnType<TrialLab["type"]> {
  const since = new Date().toISOString();
  // Its answer is lost with the first bot.
  const typing = lab.type(command);
  const seen = new Set<string>();
  for (const deadline = Date.now() + 15 * minuteMs; Date.now() < deadline; await setTimeout(20)) {
    const events = readRun(lab.demoDir, since);
    const end = events.find((event) => event.kind === "run.finished");
    if (end !== undefined) {
      const { ok = false, verdict = end.failure?.message, data, text = "", next = [] } = end.result ?? {};
      const said = `${command}, through ${seen.size} steps with a killed bot: ${ok ? "done" : "failed"}: ${verdict}`;
      report(said);
      return { ...(await typing), said, ok: ok && seen.size > 0, data, text, next };
    }
    const approved = events.findIndex(({ kind }) => kind === "approval.decided");
    const begun = events.slice(approved).flatMap((event) => (event.kind === "step.started" ? [event.name] : []));
    if (approved === -1 || begun.every((name) => seen.has(name))) continue;
    for (const name of begun) seen.add(name);
    report(`  the bot is killed at “${begun.at(-1)}”`);
    await lab.restart();
  }
  throw new Error(`${command} did not end within 15 minutes`);
}
