import type { Audit, AuditEntry, AuditVerification, AuditHead, AuditRecord } from "#core/run/audit.ts";
import { sha256 } from "#core/util/hash.ts";
import { canonicalJson } from "#core/util/json.ts";
import { textOrNull, type Row, type Sql, type Store } from "#store/sql/store.ts";

/** What the first record follows. */
const genesis: AuditHead = { seq: 0, hash: "0".repeat(64) };
/** Records read and checked before others get a turn. */
const batchSize = 250;

/**
 * Appends entries to the hash chain and returns the hash of each. Call it at the end of a transaction: until that is
 * committed, no other process can append.
 */
export async function appendToChain(sql: Sql, entries: readonly AuditEntry[], at: string): Promise<string[]> {
  if (entries.length === 0) return [];
  // Locks the head.
  const head = headOf(await sql.get("update audit_head set seq = seq + ? returning seq, hash", [entries.length]));
  let prev = head.hash;
  const records = entries.map(({ kind, actor, cluster, data }, index): AuditRecord => {
    const record = { seq: head.seq - entries.length + 1 + index, at, kind, actor, cluster, data, prev };
    prev = hashOf(record);
    return { ...record, hash: prev };
  });
  const insert = "insert into audit (seq, at, kind, actor, cluster, json, prev, hash) values (?,?,?,?,?,?,?,?)";
  await Promise.all([
    ...records.map(({ seq, kind, actor, cluster, data, prev: previous, hash }) =>
      sql.run(insert, [seq, at, kind, actor, cluster, canonicalJson(data), previous, hash]),
    ),
    sql.run("update audit_head set hash = ?", [prev]),
  ]);
  return records.map(({ hash }) => hash);
}

/** Opens the audit for reading. */
export function openAuditChain(store: Store): Omit<Audit, "record" | "search"> {
  const head = async () => headOf(await store.get("select seq, hash from audit_head"));
  return {
    head,
    verify: async (known) => verify(store, await head(), known),
    records: async (since = 0, limit = Infinity) => {
      const records: AuditRecord[] = [];
      let from = typeof since === "number" ? since : await firstSince(store, since);
      while (records.length < limit) {
        const count = Math.min(batchSize, limit - records.length);
        const rows = await store.all("select * from audit where seq >= ? order by seq limit ?", [from, count]);
        for (const row of rows) records.push(recordOf(row));
        if (rows.length < count) break;
        from = Number(rows.at(-1)?.["seq"]) + 1;
      }
      return records;
    },
    lastUses: async () => {
      const newest = "seq > (select seq from audit_head) - 20000 and actor is not null";
      const rows = await store.all(`select actor, max(at) as at from audit where ${newest} group by actor`);
      return new Map(rows.map((row) => [String(row["actor"]), String(row["at"])]));
    },
  };
}

/**
 * The first record that was written at this time or later. After the clock was set back, records with earlier times follow it; they belong to
 * an export too, because a chain with gaps cannot be verified.
 */
async function firstSince(store: Store, time: string): Promise<number> {
  // “+ 0” has the index on the time used. Otherwise all records before the first match would be read.
  const first = "coalesce(min(seq + 0), (select seq + 1 from audit_head))";
  return Number((await store.get(`select ${first} as seq from audit where at >= ?`, [time]))?.["seq"]);
}

function headOf(row: Row | undefined): AuditHead {
  if (row === undefined) throw new TypeError("the table audit_head is empty");
  return { seq: Number(row["seq"]), hash: String(row["hash"]) };
}

function hashOf({ seq, at, kind, actor, cluster, data, prev }: Omit<AuditRecord, "hash">): string {
  return sha256(canonicalJson({ seq, at, kind, actor, cluster, data, prev }));
}

/** @throws SyntaxError when its data is no longer JSON. */
export function recordOf(row: Row): AuditRecord {
  return {
    seq: Number(row["seq"]),
    at: String(row["at"]),
    kind: String(row["kind"]),
    actor: textOrNull(row["actor"]),
    cluster: textOrNull(row["cluster"]),
    data: JSON.parse(String(row["json"])),
    prev: String(row["prev"]),
    hash: String(row["hash"]),
  };
}

/** Checks that the last `count` records belong to the stored end of the chain. */
async function verifyLastRecords(sql: Sql, count: number): Promise<AuditVerification> {
  const head = headOf(await sql.get("select seq, hash from audit_head"));
  const first = await sql.get("select seq, hash from audit where seq = ?", [head.seq - count]);
  return verify(sql, head, undefined, first === undefined ? genesis : headOf(first));
}

async function verify(
  store: Sql,
  head: AuditHead,
  known: string | undefined,
  first: AuditHead = genesis,
): Promise<AuditVerification> {
  let last = first;
  let isKnownFound = known === undefined;
  while (last.seq < head.seq) {
    const rows = await store.all("select * from audit where seq > ? order by seq limit ?", [last.seq, batchSize]);
    for (const row of rows) {
      const why = findFlaw(row, last);
      if (why !== undefined) return { ok: false, seq: Number(row["seq"]), why };
      last = headOf(row);
      if (known !== undefined && last.hash.startsWith(known)) isKnownFound = true;
      if (last.seq === head.seq) break;
    }
    if (rows.length === 0)
      return { ok: false, seq: last.seq + 1, why: `is missing, as are all records up to ${head.seq}` };
  }
  if (last.hash !== head.hash) return { ok: false, seq: head.seq, why: "does not match the stored head" };
  if (isKnownFound) return { ok: true, head };
  return { ok: false, seq: head.seq, why: `does not follow the head ${known}, which is not in the chain` };
}

/** What is wrong with the record that follows `last`. */
function findFlaw(row: Row, last: AuditHead): string | undefined {
  if (Number(row["seq"]) !== last.seq + 1) return `follows ${last.seq}: the records between them are missing`;
  if (row["prev"] !== last.hash) return `does not follow ${last.seq}: one of the two was replaced`;
  try {
    const record = recordOf(row);
    const isUnchanged = canonicalJson(record.data) === row["json"] && hashOf(record) === record.hash;
    return isUnchanged ? undefined : "was altered";
  } catch {
    return "was altered";
  }
}

/** Accepts a copy whose audit log ends as it should. */
export async function checkAudit(copy: Sql): Promise<void> {
  const audit = await verifyLastRecords(copy, 1000);
  if (!audit.ok) throw new Error(`record ${audit.seq} of the audit log ${audit.why}`);
}
