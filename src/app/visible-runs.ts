/** Runs, and all that quotes them, leave the bot's API only through these functions. */
import { z } from "zod";
import type { RunContext } from "#auth/evaluate.ts";
import type { Caller } from "#core/command/caller.ts";
import type { Notice } from "#core/monitoring/notice.ts";
import type { Audit, AuditRecord } from "#core/run/audit.ts";
import type { RunView } from "#core/run/run-events.ts";
import {
  includesVisibility,
  quotesRun,
  restrictAuditRecord,
  restrictNotice,
  restrictRun,
} from "#core/run/visibility.ts";
import type { Blocker } from "#core/cards/run-queue-position.ts";
import { findSiteOf } from "#core/run/run-site.ts";
import { getCommand, type BotApiContext } from "./context.ts";

/** A run as far as the caller may see it. */
export function viewRun(context: BotApiContext, caller: Caller, run: RunView): RunView {
  const view = restrictRun(run, context.authorizer.visibilityOf(caller, run));
  const { waits } = view;
  if (waits === null || maySeeBlocker(context, caller, run, waits.behind)) return view;
  return { ...view, waits: { ...waits, behind: { kind: "withheld", isLock: waits.behind.kind === "lock" } } };
}

/** Who sees a run only because of its site learns nothing of the locks and of the other runs that it waits for. */
function maySeeBlocker(context: BotApiContext, caller: Caller, run: RunView, blocker: Blocker): boolean {
  if (findSiteOf(run) === undefined || (blocker.kind !== "run" && blocker.kind !== "lock")) return true;
  if (blocker.kind === "run" && findSiteOf(blocker) === findSiteOf(run)) return true;
  const { playbook, cluster, risk } = run;
  const ofAnySite = { playbook, cluster, risk, input: { cluster }, actor: "" };
  const command = getCommand(context.commands, "runs show");
  return context.may(caller, { kind: "see", command, run: ofAnySite }) || maySeeDetails(context, caller, ofAnySite);
}

export const maySeeDetails = ({ authorizer }: BotApiContext, caller: Caller, run: RunContext): boolean =>
  includesVisibility(authorizer.visibilityOf(caller, run), "details");

/** A notice as far as the caller may see the run that it quotes. */
export async function viewNotice(context: BotApiContext, caller: Caller, notice: Notice): Promise<Notice> {
  if (notice.runId === null || !quotesRun(notice)) return notice;
  const run = await context.engine.view(notice.runId);
  return run !== undefined && maySeeDetails(context, caller, run) ? notice : restrictNotice(notice);
}

export const viewNotices = (context: BotApiContext, caller: Caller, notices: readonly Notice[]): Promise<Notice[]> =>
  Promise.all(notices.map((notice) => viewNotice(context, caller, notice)));

/** What tells which run or command an audit record is about. */
const AuditSubject = z.object({
  run: z.string().optional(),
  command: z.string().optional(),
  input: z.record(z.string(), z.json()).optional(),
});

/** The audit log, whose records have options and sentences only where the caller may see the details of their run. */
export function viewAudit(context: BotApiContext, caller: Caller): Audit {
  const { engine, commands, may } = context;
  const maySeeRun = async (id: string): Promise<boolean> => {
    const run = await engine.view(id);
    return maySeeDetails(context, caller, run ?? { playbook: "", cluster: null, input: null, risk: "read", actor: "" });
  };
  const maySeeCall = (name: string, input: RunView["input"] & object, { cluster }: AuditRecord): boolean => {
    const command = commands.find((one) => one.name === name);
    if (command !== undefined && command.starts === undefined) return may(caller, { kind: "use", command, input });
    return maySeeDetails(context, caller, {
      playbook: command?.starts ?? name,
      cluster,
      input,
      risk: "read",
      actor: "",
    });
  };
  const restrict = async (records: readonly AuditRecord[]): Promise<AuditRecord[]> => {
    const byRun = new Map<string, Promise<boolean>>();
    const visible: AuditRecord[] = [];
    for (const record of records) {
      const { run, command, input } = AuditSubject.safeParse(record.data).data ?? {};
      const isCallHidden = command !== undefined && input !== undefined && !maySeeCall(command, input, record);
      const isRunHidden = run !== undefined && !(await byRun.getOrInsertComputed(run, maySeeRun));
      visible.push(isCallHidden || isRunHidden ? restrictAuditRecord(record) : record);
    }
    return visible;
  };
  return {
    ...engine.audit,
    records: async (since, limit) => restrict(await engine.audit.records(since, limit)),
    search: async (query) => {
      const page = await engine.audit.search(query);
      return { ...page, records: await restrict(page.records) };
    },
  };
}
