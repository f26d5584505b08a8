/**
 * Deletes the DNS records that would go on pointing at an address that Linode gives to its next customer, or at a cluster that no
 * longer serves their name. Every command that gives up either plans with `planRelease`, and runs `releaseRecords`.
 */
import { z } from "zod";
import { observeValue } from "#cluster/observation/query-node.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { formatRecord, resolveName, type DnsZone, type ZoneRecord } from "#core/cluster/dns-zone.ts";
import type { Loss } from "#core/run/loss.ts";
import type { PlanDetails, PlannedChange } from "#core/run/plan.ts";
import type { HelpfulResult, PlanContext, Run } from "#core/run/playbook.ts";
import { formatDuration, joinWithOr, nameSome, pluralize } from "#core/util/format.ts";
import { domainAliases } from "#features/hosting/sites/ops/facts/domain-aliases.ts";
import { joinLines, joinSentences, listSentences } from "../join-text.ts";
import { loadAppliedCluster } from "../load-cluster.ts";
import { askWebServer } from "../web/ask-web-server.ts";
import {
  assessRelease,
  findAddress,
  type Assessment,
  type Leftover,
  type OutsideAliases,
  type Release,
} from "./assess-release.ts";
import { rememberRecords } from "./deleted-records.ts";
import { describeLeftovers, needsAction } from "./describe-leftovers.ts";

/** The operation of the planned changes that delete a record. */
export const recordDeletion = "DNS deletion";

/** Does not fail when Linode's API or a name server does. */
async function readRelease(context: PlanContext, release: Release): Promise<Assessment> {
  if (release.addresses.length + (release.reserved ?? []).length === 0) return { deletable: [], left: [] };
  const zones = await observeValue(context, () => context.services.cloud.listZones(context));
  if (!zones.known) {
    const names = [...release.domains, ...(release.served === undefined ? ["any zone at Linode"] : [])];
    return { deletable: [], left: names.map((name) => ({ why: "unreadable", name })) };
  }

  const assessment = assessRelease(release, zones.value, {});
  if (assessment.deletable.length === 0) return assessment;
  return assessRelease(release, zones.value, await readOutsideAliases(context, release, zones.value));
}

/** A domain whose zone is elsewhere may be a CNAME of a name that goes. */
async function readOutsideAliases(
  context: PlanContext,
  { blueprint, served = [] }: Release,
  zones: readonly DnsZone[],
): Promise<OutsideAliases> {
  const outside = served.filter((domain) => resolveName(zones, domain).unknownName !== undefined);
  if (outside.length === 0) return {};
  const found = await observeValue(context, async () =>
    askWebServer(context, await loadAppliedCluster(context.services, blueprint.name), domainAliases(outside)),
  );
  return valueIfKnown(found)?.value ?? null;
}

/** Adds to a plan each record that its run deletes, and those that it leaves. */
export async function planRelease(context: PlanContext, release: Release, plan: PlanDetails): Promise<PlanDetails> {
  const { deletable, left } = await readRelease(context, release);
  if (deletable.length + left.length === 0) return plan;

  const records = [...new Map(deletable.map((record) => [formatRecord(record), record])).values()];
  const changes = records.map(({ name, type, value }): PlannedChange => ({
    node: "Linode",
    operation: recordDeletion,
    key: name,
    changes: [{ field: type, have: value, want: "deleted" }],
  }));
  const losses = [...new Set(records.map(({ name }) => name))].map((name): Loss => ({ kind: "dns", name }));
  const { urgent = [], harmless = [] } = Object.groupBy(left, (one) => (needsAction(one) ? "urgent" : "harmless"));
  const lines = describeLeftovers(release, urgent);
  const warning = lines.length > 0 && joinSentences("Nonet leaves these DNS records for you to handle.", ...lines);
  return {
    ...plan,
    changes: [...(plan.changes ?? []), ...changes],
    losses: [...(plan.losses ?? []), ...losses],
    warnings: listSentences(...(plan.warnings ?? []), warning),
    explanation: [...(plan.explanation ?? []), ...describeLeftovers(release, harmless)],
  };
}

const isPlanned = ({ coverage }: Run, { name, type, value }: ZoneRecord): boolean =>
  coverage?.plan?.changes.some(
    (planned) =>
      planned.operation === recordDeletion &&
      planned.key === name &&
      planned.changes.some(({ field, have }) => field === type && have === value),
  ) === true;

const ReleasedRecords = z.object({
  /** For the card: what was deleted, and what stays. */
  lines: z.array(z.string()),
  needsAction: z.boolean(),
});
export type ReleasedRecords = z.infer<typeof ReleasedRecords>;

/**
 * Deletes the records of the approved plan that still point at the addresses, as one step. It comes before the machines are deleted.
 * A record that cannot be deleted stops nothing, and is listed for the card.
 * @param isOfCluster whether the whole cluster goes, so that all records return with it
 */
export function releaseRecords(
  run: Run,
  find: (context: PlanContext) => Promise<Release>,
  { isOfCluster = false } = {},
): Promise<ReleasedRecords> {
  const step = { name: "release records", title: "Clean up DNS records", value: ReleasedRecords };
  return run.step(step, async (context) => {
    const { services } = context;
    const release = await find(context);
    const { deletable, left: known } = await readRelease(context, release);
    const { planned = [], unplanned = [] } = Object.groupBy(deletable, (record) =>
      isPlanned(run, record) ? "planned" : "unplanned",
    );
    const wasPublic = (record: ZoneRecord) =>
      release.served !== undefined || release.publicAddresses.includes(findAddress(record) ?? "");
    const remembered = planned.map((record) => ({ ...record, wasPublic: wasPublic(record), isOfCluster }));
    // First, because a deleted record cannot be read again after a crash.
    await rememberRecords(
      services,
      release.blueprint.name,
      remembered.filter((record) => isOfCluster || record.wasPublic),
    );

    const deleted: ZoneRecord[] = [];
    const left: Leftover[] = [...known, ...unplanned.map((record) => ({ why: "unplanned", record }) as const)];
    for (const record of planned) {
      const done = await observeValue(context, () => services.cloud.deleteZoneRecord(record, context));
      if (done.known) deleted.push(record);
      else left.push({ why: "failed", record, message: done.why });
    }
    const sentence = joinSentences(
      deleted.length === 0 ? "No record was deleted." : `Deleted ${pluralize(deleted.length, "record")}.`,
      // The run may fail before its result has them.
      ...describeLeftovers(release, left.filter(needsAction)),
    );
    const value = { lines: describeOutcome(release, deleted, left), needsAction: left.some(needsAction) };
    return { sentence, value, changed: deleted.length };
  });
}

function describeOutcome(release: Release, deleted: readonly ZoneRecord[], left: readonly Leftover[]): string[] {
  const { blueprint, domains, served, publicAddresses } = release;
  const returning = served === undefined ? domains.filter((domain) => deleted.some(({ name }) => name === domain)) : [];
  const ttlMs = Math.max(0, ...deleted.map(({ ttlSeconds }) => ttlSeconds)) * 1000;
  return listSentences(
    deleted.length > 0 &&
      `Deleted at Linode: ${deleted.map(formatRecord).join(", ")}. Resolvers may cache the old address for ${formatDuration(ttlMs)}.`,
    returning.length > 0 &&
      `The next build or restore of ${blueprint.name} adds the records of ${nameSome(returning)} again.`,
    ...describeLeftovers(release, left),
    served === undefined &&
      publicAddresses.length > 0 &&
      `Linode will give ${joinWithOr(publicAddresses)} to another customer, so make sure that no record or proxy elsewhere points there.`,
  );
}

/** Adds to a result what has become of the records. */
export function reportRelease(result: HelpfulResult, released: ReleasedRecords | null): HelpfulResult {
  if (released === null || released.lines.length === 0) return result;
  const manualStep = listSentences(result.manualStep, "review the DNS records below").join("; ");
  return {
    ...result,
    text: joinLines(result.text, ...released.lines),
    ...(released.needsAction && { manualStep }),
  };
}
