import { formatFullCommand } from "#core/cards/run-queue-position.ts";
import { shortId } from "#core/cards/run-summary.ts";
import { asStartTime } from "#core/command/start-time.ts";
import type { NoticeInput } from "#core/monitoring/notice.ts";
import { unmask } from "#core/run/masking.ts";
import { listRealDifferences } from "#core/run/plan-after-update.ts";
import type { Plan } from "#core/run/plan.ts";
import { isScheduled, type RunView, type StartTime } from "#core/run/run-events.ts";
import { summarizeFailure, toFailure } from "#core/util/errors.ts";
import { endSentence, nameSome } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import type { Journal } from "../journal/journal.ts";
import { settleInput } from "./execute.ts";
import type { ExecutionOptions } from "./run-lease.ts";
import { isOfOtherRelease, type Runs } from "./runs.ts";

/** The obstacle may have been a node that did not answer. */
const retryMs = 15 * minuteMs;

interface Options extends Pick<ExecutionOptions, "state" | "services" | "playbooks"> {
  readonly journal: Journal;
  readonly runs: Runs;
  readonly release: string;
}

interface Booking extends RunView {
  readonly startTime: StartTime;
  readonly plan: Plan;
}

interface Review {
  /** Number of runs that had changed the cluster. */
  readonly changes: number;
  readonly at: number;
  /** Why the run would not start; `null` if it would. */
  readonly obstacle: string | null;
}

/** Plans the runs again that were booked before an update, so that people hear now, and not at their time, which would not start. */
export class BookingReview {
  readonly #options: Options;
  /** By the ids of runs. */
  readonly #reviews = new Map<string, Review>();
  readonly #busyClusters = new Set<string>();

  constructor(options: Options) {
    this.#options = options;
  }

  /** Reviews each booking once, and again after the cluster was changed. */
  async review(cluster: string, signal: AbortSignal): Promise<void> {
    if (this.#busyClusters.has(cluster)) return;
    this.#busyClusters.add(cluster);
    try {
      const ended = "select id from runs where cluster = ? and outdated = 1 and outcome is not null";
      for (const { id } of await this.#options.state.store.all(ended, [cluster]))
        await this.#clear(String(id), "This scheduled run has ended or was replaced.");
      for (const booking of await this.#listBookings(cluster)) await this.#reviewIfDue(cluster, booking, signal);
    } finally {
      this.#busyClusters.delete(cluster);
    }
  }

  async #listBookings(cluster: string): Promise<Booking[]> {
    const { state, journal, release } = this.#options;
    const select = `select id, input from runs where cluster = ? and outcome is null and ${isOfOtherRelease} order by starts_at`;
    const bookings: Booking[] = [];
    for (const { id, input } of await state.store.all(select, [cluster, release])) {
      const view = await journal.view(String(id));
      if (view?.startTime === undefined || view.approval?.plan == null || !isScheduled(view)) continue;
      const plan = unmask(state.vault, view.approval.plan);
      bookings.push({ ...view, input: JSON.parse(String(input)), startTime: view.startTime, plan });
    }
    return bookings;
  }

  async #reviewIfDue(cluster: string, booking: Booking, signal: AbortSignal): Promise<void> {
    const { services, journal, runs } = this.#options;
    const last = this.#reviews.get(booking.id);
    const at = services.clock.now();
    const changes = await this.#countChanges(cluster);
    if (changes === null || (last?.changes === changes && (last.obstacle === null || at - last.at < retryMs))) return;

    const obstacle = await this.#findObstacle(booking, signal);
    if (signal.aborted || (await this.#countChanges(cluster)) !== changes) return;
    if (obstacle === null)
      await this.#clear(booking.id, "The plan matches the approved plan again, so the run stays scheduled.");
    else if (obstacle !== last?.obstacle) {
      const notice = createNotice(booking, obstacle, await runs.awaitsBuild(cluster));
      await journal.transaction(async (transaction) => {
        await transaction.run("update runs set outdated = 1 where id = ?", [booking.id]);
        await transaction.raiseNotice(notice);
      });
    }
    this.#reviews.set(booking.id, { changes, at, obstacle });
  }

  /** `null` during a change, whose halfway state would spoil any plan. */
  async #countChanges(cluster: string): Promise<number | null> {
    const row = await this.#options.state.store.get(
      `select count(*) as begun, count(outcome) as ended from runs
         where line = ? and (changed > 0 or (outcome is null and begun_at is not null))`,
      [cluster],
    );
    return row?.["begun"] === row?.["ended"] ? Number(row?.["ended"]) : null;
  }

  async #findObstacle(
    { playbook: name, input, startTime, plan }: Booking,
    signal: AbortSignal,
  ): Promise<string | null> {
    const { services, playbooks } = this.#options;
    const playbook = playbooks.find((one) => one.name === name);
    const given = playbook?.input.safeParse(input).data;
    if (playbook?.plan === undefined || given === undefined) return "This version of Nonet does not have that command.";
    const context = { services, signal, shutdownSignal: signal, report: () => undefined };
    try {
      const again = { ...context, isAgain: true, scheduledPlan: plan, startTime };
      const current = await playbook.plan(again, settleInput(playbook, given, plan));
      const differences = listRealDifferences(plan, JSON.parse(JSON.stringify(current)));
      return differences.length === 0 ? null : `Its plan now differs in ${nameSome(differences)}.`;
    } catch (error) {
      return endSentence(`It cannot be planned now: ${summarizeFailure(toFailure(error))}`);
    }
  }

  #clear(id: string, outcome: string): Promise<void> {
    return this.#options.journal.transaction(async (transaction) => {
      await transaction.run("update runs set outdated = 0 where id = ?", [id]);
      await transaction.resolveNotice(nameNotice(id), { facts: [["outcome", outcome]], line: null });
    });
  }
}

const nameNotice = (runId: string): string => `booked:${runId}`;

function createNotice(booking: Booking, obstacle: string, awaitsBuild: boolean): NoticeInput {
  const { id, cluster, actor, startTime, playbook } = booking;
  const mayBuildHelp = awaitsBuild && playbook !== "build";
  const advice = mayBuildHelp
    ? "Build the cluster first, which applies the update and may resolve this. Otherwise, schedule the run again."
    : "Schedule the run again to approve the current plan for the same start time.";
  return {
    topic: "watch",
    key: nameNotice(id),
    severity: "warning",
    cluster,
    title: `${formatFullCommand(booking)} would not start`,
    text: compose`${actor} scheduled it for ${asStartTime(startTime)}, before Nonet was updated. ${obstacle} ${advice}`,
    next: [
      ...(mayBuildHelp ? [{ command: `/cluster build ${cluster}`, label: "Build" }] : []),
      { command: `/runs retry ${shortId(id)}`, label: "Schedule again" },
    ],
    ignoresQuietHours: true,
  };
}
