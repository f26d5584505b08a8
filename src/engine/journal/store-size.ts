import { formatSize } from "#core/util/format.ts";
import { dayMs } from "#core/util/time-units.ts";
import type { Store } from "#store/sql/store.ts";
import type { Journal } from "./journal.ts";

/** Days over which growth is measured. */
const growthDays = 30;

/**
 * Notes the size of the store, and describes it for the notice of the day: size, growth, free space. Once there is no room for
 * a copy, which backups and upgrades need, a notice of its own says so until there is.
 */
export async function reportStoreSize(store: Store, journal: Journal, now: number): Promise<string> {
  const { used, free } = await store.size();
  const dayOf = (time: number) => new Date(time).toISOString().slice(0, 10);
  const before = await store.get("select day, bytes from store_sizes where day < ? order by day limit 1", [dayOf(now)]);
  await store.run(
    "insert into store_sizes (day, bytes) values (?, ?) on conflict (day) do update set bytes = excluded.bytes",
    [dayOf(now), used],
  );
  await store.run("delete from store_sizes where day < ?", [dayOf(now - growthDays * dayMs)]);
  const days = (now - Date.parse(String(before?.["day"] ?? dayOf(now)))) / dayMs;
  const monthly = days < 7 ? null : ((used - Number(before?.["bytes"])) / days) * growthDays;
  const size = `The store uses ${formatSize(used)}${monthly === null ? "" : growthText(monthly)}`;
  const room = free === null ? "" : `; ${formatSize(free)} is free on its disk`;
  await warnAboutRoom(journal, `${size}${room}.`, free !== null && free < used);
  return `${size}${room}.`;
}

const growthText = (bytes: number): string =>
  bytes < 100_000 ? " and does not grow" : ` and grows by ${formatSize(bytes)} a month`;

async function warnAboutRoom(journal: Journal, text: string, isShort: boolean): Promise<void> {
  const key = "store size";
  await journal.transaction((transaction) =>
    isShort
      ? transaction.raiseNotice({
          topic: "watch",
          key,
          severity: "warning",
          cluster: null,
          title: "The disk of Nonet's store is nearly full",
          text: `${text} Backups and upgrades need space for a copy of the store. Once the disk is full, commands that make changes cannot run.`,
        })
      : transaction.resolveNotice(key),
  );
}
