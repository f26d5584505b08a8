import type { Kind, Operation } from "./history.ts";

/** As in `operations.py`. */
const [shopCount, batchRows] = [32, 50_000];

const createShop = () => ({
  balances: [1000, 1000, 1000, 1000],
  owner: -1,
  list: "",
  orders: new Map<number, { readonly total: number; readonly items: readonly number[] }>(),
  visits: new Map<number, number>(),
});
type Shop = ReturnType<typeof createShop>;

/** What all shops have in common. `added` is the sum of the columns that migrations gave to each account. */
interface Shared {
  readonly prices: Map<number, number>;
  added: number;
}

/** `one` and `other` are two different rows of the shop. */
type Effect = (shop: Shop, operation: Operation & { one: number; other: number }, shared: Shared) => unknown;

/** The result depends on the order of the values. */
const mix = (old: number | undefined, value: number) => (3 * (old ?? 0) + value) % 1_000_003;

const effects: Record<Kind, Effect> = {
  transfer({ balances }, { one, other, value }) {
    const [from = 0, to = 0] = [balances[one], balances[other]];
    const amount = Math.min(from, value % 500);
    [balances[one], balances[other]] = [from - amount, to + amount];
  },
  append: (shop, { value }) => (shop.list = `${shop.list},${value}`.slice(-200)),
  rename: (shop, { other }) => (shop.owner = other),
  order({ orders }, { one, value, number }) {
    const old = orders.get(one);
    orders.set(one, { total: mix(old?.total, value), items: [...(old?.items ?? []), number] });
  },
  renumber({ orders }, { one, other }) {
    const moved = orders.get(one);
    for (const id of [one, other]) orders.delete(id);
    if (moved !== undefined) orders.set(other, moved);
  },
  cancel: ({ orders }, { one }) => orders.delete(one),
  visit({ visits }, { one, other }) {
    visits.delete(other);
    visits.set(one, (visits.get(one) ?? 0) + 2);
  },
  reprice: (_shop, { row, value }, { prices }) => prices.set(row, value),
  abort: () => undefined,
  batch(_shop, { value }, { prices }) {
    for (let id = 1; id <= batchRows; id += 1) prices.set(id, mix(prices.get(id), value));
  },
  migration: (_shop, { value }, shared) => (shared.added += value),
};

const formatShop = ({ balances, owner, list, orders, visits }: Shop, shop: number, added: number): string[] => [
  ...balances.map((balance, id) => `account ${shop} ${id} ${balance} ${added}${id === owner ? ` owner${shop}` : ""}`),
  `list ${shop}${list}`,
  ...[...orders].map(([id, { total }]) => `order ${shop} ${id} ${total}`),
  ...[...orders].flatMap(([id, { items }]) => items.map((number) => `item ${shop} ${id} ${number}`)),
  ...[...visits].map(([page, count]) => `visits ${shop} ${page} ${count}`),
];

/** Rows with the same price make one line, with their number and the sum of their ids. */
const formatPrices = ({ prices }: Shared): string[] =>
  [...Map.groupBy(prices.keys(), (id) => prices.get(id))].map(
    ([cents, ids]) => `prices ${cents} ${ids.length} ${ids.reduce((sum, id) => sum + id, 0)}`,
  );

/** The rows that a database must have after these operations, worked out without one. */
export function computeRows(operations: readonly Operation[]): string[] {
  const shops = Array.from({ length: shopCount }, createShop);
  const shared: Shared = { prices: new Map(), added: 0 };
  for (const operation of operations) {
    const { kind, row, value } = operation;
    const shop = shops[operation.shop];
    if (shop === undefined) throw new Error(`there is no shop ${operation.shop}`);
    effects[kind](shop, { ...operation, one: row % 4, other: (row + 1 + (value % 3)) % 4 }, shared);
  }
  return [...shops.flatMap((shop, id) => formatShop(shop, id, shared.added)), ...formatPrices(shared)];
}
