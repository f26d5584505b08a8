import type { Audit } from "#core/run/audit.ts";
import { ChannelClosedError, type Notifier } from "#core/run/notifier.ts";
import { openAuditChain } from "./journal/audit-chain.ts";
import { searchRecords } from "./journal/audit-search.ts";
import { scheduleDaily, runDailyTasks } from "./journal/retention.ts";
import { releaseCalls } from "./notices/calls.ts";
import { noFallback, reportClosed, reportOpen, type Fallback } from "./notices/closed-channels.ts";
import { deliverHeldNotices } from "./notices/quiet-hours.ts";
import type { Clock } from "#core/run/services.ts";
import { followClockJumps } from "./journal/follow-clock.ts";
import { StoreAlarm } from "./store-alarm/store-alarm.ts";
import type { StoreProbe } from "./store-alarm/store-probe.ts";
import { openJournal } from "./journal/journal.ts";
import { Outbox } from "./outbox/outbox.ts";
import type { ChatFailure, OutboxOptions } from "./outbox/outbox-options.ts";
import type { RoutesFor } from "./notices/raise-notice.ts";
import type { State } from "#store/state.ts";
import type { Log } from "#core/util/log.ts";

export interface RecordOptions {
  /** Stays open when the engine closes. */
  readonly state: State;
  readonly log: Pick<Log, "error">;
  readonly notifiers: readonly Notifier[];
  readonly routesFor: RoutesFor;
  /** What to do about channels that take no messages. */
  readonly fallback?: Fallback;
  /** Called after each failed delivery to chat. */
  readonly onChatFailure?: (failure: ChatFailure) => void;
}

/** Opens journal, audit and outbox, which are written in one transaction, and the alarm for when they cannot be written. */
export async function openRecords(
  { state, log, notifiers, routesFor, fallback = noFallback, onChatFailure }: RecordOptions,
  {
    clock,
    probe,
    onError,
  }: { readonly clock: Clock; readonly probe: StoreProbe; readonly onError: (error: unknown) => void },
) {
  const { store, vault } = state;
  const now = () => clock.now();
  const prepare = async () => {
    await storeAlarm.clearFirst();
    await journal.followClock();
    await deliverHeldNotices(store, routesFor, now());
    await releaseCalls(store, now());
  };
  const onCommit = () => outbox.wake();
  const journal = followClockJumps(
    await openJournal(store, { now, masker: vault, routesFor, onCommit, onError }),
    clock,
  );
  const storeAlarm = new StoreAlarm({ probe, journal, home: state.home, notifiers, routesFor, clock, onError });
  const onFailure: OutboxOptions["onFailure"] = async ({ id, noticeId, ...failure }) => {
    const { channelRef, gone, error } = failure;
    onChatFailure?.(failure);
    const isClosed = error instanceof ChannelClosedError;
    if (isClosed && (await reportClosed(journal, { channelRef, noticeId, error }, fallback, now()))) return;
    const message = gone ? "a message cannot be delivered to chat" : "chat is unreachable, delivery is retried";
    log.error({ err: error, id }, message);
  };
  const onDelivered = (channelRef: string) => reportOpen(store, journal, channelRef);
  const outbox: Outbox = new Outbox(store, {
    home: state.home,
    notifiers,
    prepare,
    now,
    onFailure,
    onDelivered,
    onError,
  });
  const stopDaily = scheduleDaily(() => runDailyTasks(store, journal, now()), onError);
  const record: Audit["record"] = async (entry) => {
    try {
      await journal.transaction(async (transaction) => transaction.audit(entry));
    } catch (error) {
      log.error({ err: error, kind: entry.kind }, "the audit could not be written");
      throw error;
    }
  };
  const audit: Audit = { ...openAuditChain(store), record, search: (query) => searchRecords(store, query) };
  return {
    journal,
    audit,
    outbox,
    storeAlarm,
    close: async () => {
      await storeAlarm.close();
      await stopDaily();
      await journal.close();
      await outbox.close();
    },
  };
}
