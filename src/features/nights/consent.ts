import { type NightSettings } from "#core/settings/nights.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { Services } from "#core/run/services.ts";
import { isWithin } from "#core/util/hours.ts";
import { addedServers, allClusters, nightHoursOf, nightSkip, nightStop, readPermit } from "./records.ts";
import type { PermitState, Task } from "./records.ts";
import { nameWeb, readBookedServers } from "./temporary-servers.ts";

/** Who allowed a task, and when. */
export interface Consent {
  readonly by: string;
  readonly at: number;
}

/** A consent, or the reason why Nonet must not begin the task now. */
type ConsentResult =
  | { readonly isGiven: true; readonly consent: Consent }
  | { readonly isGiven: false; readonly why: string };

interface ConsentQuery {
  readonly services: Pick<Services, "snapshots" | "clusters" | "clock">;
  readonly cluster: Cluster;
  readonly permit: PermitState;
  readonly now: number;
}

const refuse = (why: string): ConsentResult => ({ isGiven: false, why });

/** Finds out whether people have allowed a task, and have not vetoed it since. */
export async function findConsent(
  services: ConsentQuery["services"],
  cluster: Cluster,
  { task, node }: Task,
): Promise<ConsentResult> {
  const now = services.clock.now();
  const permit = await readPermit(services.snapshots, cluster.blueprint, now);
  const query = { services, cluster, permit, now };

  const result = await consentFinders[task](query, node);
  if (!result.isGiven) return result;

  const veto = await findVeto(query, result.consent);
  return veto === null ? result : refuse(veto);
}

const consentFinders = {
  rejoin: findConsentToRejoin,
  grow: findConsentToGrow,
  shrink: findConsentToShrink,
  "scale-back": findConsentToScaleBack,
  upgrade: (query: ConsentQuery) => findConsentInPermit(query, "updates"),
};

function findConsentToRejoin(query: ConsentQuery): ConsentResult {
  return findConsentInPermit(query, "rejoin");
}

function findConsentToGrow(query: ConsentQuery): ConsentResult {
  return findConsentInPermit(query, "scale");
}

function findConsentInPermit({ permit, now }: ConsentQuery, action: NightSettings["may"][number]): ConsentResult {
  if (!permit.isValid) return refuse(permit.why);
  if (!permit.settings.may.includes(action)) return refuse(`“nights.may” does not include ${action}`);
  if (!isWithin(permit.settings.hours, now)) return refuse("the night is over");
  return { isGiven: true, consent: permit.permit };
}

/** Needs no permit: whoever added a server for load has also allowed its removal. That happens by day. */
async function findConsentToShrink({ services, cluster, now }: ConsentQuery, node: string): Promise<ConsentResult> {
  const { blueprint, nodes } = cluster;
  const linodeId = nodes.find(({ name }) => name === node)?.linodeId;
  const servers = await addedServers.read(services.snapshots, blueprint.name);
  const added = servers?.find((server) => server.linodeId === linodeId);

  if (added === undefined) return refuse(`${node} is not a server that was added for high load`);
  if ((await findBooking(services, cluster, node)) !== undefined)
    return refuse(`${node} already has a scheduled removal time`);
  if (blueprint.nodes.web.max === undefined) return refuse("nonet.yaml no longer sets “nodes.web.max”");
  if (isWithin(nightHoursOf(blueprint), now)) return refuse("it is night");
  return { isGiven: true, consent: added };
}

/** Needs neither a permit nor daytime: the end was part of the approved plan. */
async function findConsentToScaleBack({ services, cluster, now }: ConsentQuery, node: string): Promise<ConsentResult> {
  const booking = await findBooking(services, cluster, node);
  if (booking === undefined) return refuse(`${node} has no scheduled removal time`);
  if (now < booking.until.at) return refuse(`the removal of ${node} is not due yet`);
  return { isGiven: true, consent: booking };
}

const findBooking = async (services: ConsentQuery["services"], { blueprint }: Cluster, node: string) =>
  (await readBookedServers(services, blueprint.name)).booked.find((server) => nameWeb(server) === node);

/** The stop, skip or lock that overrides a consent; `null` if there is none. */
async function findVeto({ services, cluster, permit, now }: ConsentQuery, consent: Consent): Promise<string | null> {
  const { name } = cluster.blueprint;
  const stop = await nightStop.read(services.snapshots, allClusters);
  const skip = await nightSkip.read(services.snapshots, name);

  const lastAllowedAt = Math.max(consent.at, permit.isValid ? permit.permit.at : 0);
  if (stop !== null && stop.at >= lastAllowedAt) return stop.why;
  if (skip !== null && now < skip.until) return `${skip.by} said “Not tonight”`;

  const locks = await services.clusters.locks();
  const lock = locks.find((one) => one.cluster === null || one.cluster === name);
  if (lock === undefined) return null;
  return lock.cluster === null ? `${lock.actor} has frozen all clusters` : `${lock.actor} has locked the cluster`;
}
