import type { Cloud } from "#core/cluster/cloud.ts";
import { getEvent, getEvents, getLinode } from "@linode/api-v4";
import { OpsError } from "#core/util/errors.ts";
import type { LinodeClient } from "./client.ts";
import { hasCode } from "./errors.ts";
import { eventSchema, linodeSchema, type DiskResponse, type EventResponse, type LinodeResponse } from "./schemas.ts";
import { describeJob } from "./wait.ts";

const activeStatuses = new Set(["scheduled", "started"]);

const actionNames: Readonly<Record<string, string>> = {
  linode_create: "deploying",
  linode_rebuild: "deploying",
  linode_boot: "booting",
  lassie_reboot: "booting",
  linode_shutdown: "shutting down",
  linode_resize: "changing the plan",
  disk_resize: "resizing the disk",
};

/** Reads one Linode. */
export async function readLinode(client: LinodeClient, id: number): Promise<LinodeResponse> {
  return client.call(`read Linode ${id}`, linodeSchema, () => getLinode(id));
}

async function events(client: LinodeClient, id: number): Promise<EventResponse[]> {
  const filter = { "entity.id": id, "entity.type": "linode", "+order_by": "created", "+order": "desc" };
  return client.all(`read the events of Linode ${id}`, eventSchema, (params) => getEvents(params, filter));
}

const boots = new Set(["linode_boot", "linode_reboot", "lassie_reboot", "host_reboot"]);

/** See `Cloud.listJobsSinceBoot`. Ids rise with time, also within one second. */
export async function listJobsSinceBoot(client: LinodeClient, id: number): ReturnType<Cloud["listJobsSinceBoot"]> {
  const all = (await events(client, id)).toSorted((a, b) => a.id - b.id);
  const booted = all.findLastIndex(
    ({ action, status }) => boots.has(action) && ["finished", "notification"].includes(status),
  );
  return all.slice(booted + 1).map(({ action, created }) => ({ action, at: Date.parse(`${created}Z`) }));
}

const hasFailed = ({ status }: EventResponse): boolean => status === "failed" || status === "canceled";

function jobError({ action, message }: EventResponse, label: string, hint: string): OpsError {
  const reason = message ? ` (${message})` : "";
  return new OpsError({
    code: "cloud_job_failed",
    message: `Linode's job ${action} for ${label} failed${reason}.`,
    hint,
  });
}

/** Throws when the job failed, else says whether it has ended. */
function ended(event: EventResponse, label: string): boolean {
  if (hasFailed(event)) throw jobError(event, label, "Run the same command again; it resumes where it stopped.");
  return !activeStatuses.has(event.status);
}

/** @throws OpsError `cloud_job_failed` when Linode has given up creating the disk, which would never become ready */
export async function checkDiskCreation(
  client: LinodeClient,
  linode: LinodeResponse,
  disk: DiskResponse,
): Promise<void> {
  const creation = (await events(client, linode.id)).find(
    (event) => event.action === "disk_create" && event.secondary_entity?.id === disk.id,
  );
  if (creation === undefined || !hasFailed(creation)) return;
  const hint = `If Cloud Manager still lists the disk “${disk.label}” on the Linode's Storage tab, delete it. Then run the same command again.`;
  throw jobError(creation, linode.label, hint);
}

function describe(event: EventResponse): string {
  return `${actionNames[event.action] ?? event.action.replaceAll("_", " ")} ${event.percent_complete ?? 0} %`;
}

/** Jobs that copy all disks to another host. Linode's guide to migrations gives them “20 minutes to multiple hours”. */
const migrations = new Set(["linode_resize", "linode_migrate", "linode_migrate_datacenter"]);
const longestMigrationMs = 12 * 3_600_000;

async function followEvent(client: LinodeClient, label: string, event: EventResponse): Promise<void> {
  if (ended(event, label)) return;
  let lastReport = describe(event);
  client.context.report(lastReport);
  const hasEnded = async (note: (status: string) => void): Promise<boolean> => {
    const latest = await client.call(`follow a job of ${label}`, eventSchema, () => getEvent(event.id));
    if (ended(latest, label)) return true;
    note(describeJob(latest));
    const sentence = describe(latest);
    if (sentence !== lastReport) client.context.report(sentence);
    lastReport = sentence;
    return false;
  };
  await client.pollUntil(
    `a job of ${label} to finish`,
    hasEnded,
    migrations.has(event.action) ? longestMigrationMs : undefined,
  );
}

/** A job to start and to wait for. */
export interface LinodeJob {
  readonly id: number;
  readonly label: string;
  /** The event's name, such as `linode_boot`. */
  readonly action: string;
  readonly start: () => Promise<unknown>;
  /** Is it already as the job would make it? Asked while no event of the job shows, and after its end. */
  readonly reached: () => Promise<boolean>;
  /** Whether Linode refuses the job once it is reached, which is no error then. */
  readonly isRefusedOnceReached?: true;
}

/**
 * Starts a job and resolves once it has finished. The job's event is the first whose id was not known before the job
 * was started: neither the clock nor the order of events can be relied on.
 */
export async function runJob(client: LinodeClient, job: LinodeJob): Promise<void> {
  const known = new Set((await events(client, job.id)).map((event) => event.id));
  await job.start().catch(async (error: unknown) => {
    if (!(job.isRefusedOnceReached && hasCode(error, "cloud_refused") && (await job.reached()))) throw error;
  });
  const event = await client.pollUntil(`the job ${job.action} of ${job.label} to start`, async (note) => {
    const all = await events(client, job.id);
    const other = all.find(({ status }) => activeStatuses.has(status));
    note(other === undefined ? "no job in progress" : describeJob(other));
    const newEvent = all.find((candidate) => candidate.action === job.action && !known.has(candidate.id));
    return newEvent ?? ((await job.reached()) ? "reached" : null);
  });
  if (event === "reached") return;
  await followEvent(client, job.label, event);
  await waitForResult(client, job, event.id);
}

/** About a minute. A result that has not shown by then was undone, as when a peer has booted what was shut down. */
const mostPollsForResult = 60;

/** The state of a Linode may lag behind its event, and a status of the event that is new to us may not be its end. */
async function waitForResult(client: LinodeClient, job: LinodeJob, eventId: number): Promise<void> {
  let polls = 0;
  await client.pollUntil(`${job.label} to show the result of the job ${job.action}`, async (note) => {
    if (await job.reached()) return true;
    const event = await client.call(`follow a job of ${job.label}`, eventSchema, () => getEvent(eventId));
    note(describeJob(event));
    if (ended(event, job.label) && event.status === "finished") polls += 1;
    return polls >= mostPollsForResult;
  });
}

const stable = new Set(["running", "offline", "stopped"]);

/** Waits until nothing happens to a Linode any more; resolves with what it then is. */
export async function waitUntilIdle(client: LinodeClient, id: number): Promise<LinodeResponse> {
  const followed = new Set<number>();
  // Each job has a time limit of its own.
  for (;;) {
    const { linode, job } = await client.pollUntil(`Linode ${id} to become idle`, async (note) => {
      const seen = await readLinode(client, id);
      note(`the status ${seen.status} for ${seen.label}`);
      if (stable.has(seen.status)) return { linode: seen, job: null };
      const all = await events(client, id);
      const current = all.find((event) => activeStatuses.has(event.status) && !followed.has(event.id));
      return current === undefined ? null : { linode: seen, job: current };
    });
    if (job === null) return linode;
    followed.add(job.id);
    await followEvent(client, linode.label, job);
  }
}
