/** More web servers for a time: `/cluster scale prod web 6 for 3d`. The background job of the nights deletes them again. */
import { z } from "zod";
import type { Blueprint } from "#core/cluster/blueprint.ts";
import { MistakeError } from "#core/command/mistake-error.ts";
import type { HelpfulResult, PlanContext, Run } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { endSentence, joinWithAnd } from "#core/util/format.ts";
import type { Moment } from "#core/util/moment.ts";
import { nightHoursOf, type BookedServer } from "#features/nights/records.ts";
import {
  countPermanentServers,
  describeReturn,
  groupReturns,
  readBookedServers,
  readConfiguredCount,
  saveBookings,
} from "#features/nights/temporary-servers.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { loadAppliedBlueprint, loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { scaleWebs } from "./scale-webs.ts";
import { hourMs } from "#core/util/time-units.ts";
import { compose, Text } from "#core/util/text.ts";

/** At least `count` web servers for so long. */
export interface TimedRequest {
  readonly name: string;
  readonly count: number;
  readonly durationMs: number;
}

export interface TimedScaling {
  readonly blueprint: Blueprint;
  readonly start: Moment;
  readonly until: Moment;
  /** Number of web servers meanwhile; more than were asked for if there are more already. */
  readonly size: number;
  /** The servers that get this end. One that is booked for longer keeps its own. */
  readonly servers: readonly Pick<BookedServer, "index" | "until">[];
  readonly earlier: readonly BookedServer[];
}

/** Returns the number of permanent web servers. @throws MistakeError `no_growth` unless `count` is larger */
export async function requireGrowth(services: Services, name: string, count: number): Promise<number> {
  const permanent = await countPermanentServers(services, await loadAppliedBlueprint(services, name));
  if (count > permanent) return permanent;
  throw new MistakeError({
    code: "no_growth",
    message: `${name} has ${permanent} permanent web servers, and a duration is only for additional ones.`,
    state: "Nothing was changed.",
    hint: `Name more than ${permanent}, or leave the duration out.`,
    next: [],
  });
}

/** @throws MistakeError `no_growth` */
export async function findTimedScaling(
  { services, startTime }: Pick<PlanContext, "services" | "startTime">,
  { name, count, durationMs }: TimedRequest,
): Promise<TimedScaling> {
  const blueprint = await loadAppliedBlueprint(services, name);
  const permanent = await requireGrowth(services, name, count);
  const { timezone } = nightHoursOf(await loadBlueprint({ services }, name));
  const start = startTime ?? { at: services.clock.now(), zone: timezone };
  const { booked: earlier } = await readBookedServers(services, name);
  const asked = { at: start.at + durationMs, zone: start.zone };
  // More servers for a sale get its very end, although a duration counts only from its approval.
  const isSameEnd = ({ at }: Moment) => Math.abs(at - asked.at) <= Math.min(hourMs / 2, durationMs / 4);
  const ends = count > blueprint.nodes.web.count ? earlier.map((server) => server.until) : [];
  const until = ends.findLast(isSameEnd) ?? asked;

  const servers = Array.from({ length: count - permanent }, (_, offset) => ({
    index: permanent + 1 + offset,
    until,
  })).filter(({ index }) => !earlier.some((server) => server.index === index && server.until.at > until.at));
  return { blueprint, start, until, size: Math.max(count, blueprint.nodes.web.count), servers, earlier };
}

const Booking = z.object({ size: z.int(), sentence: Text });

/** Books the end first, so that no server of a run that fails or is cancelled counts as permanent. */
export async function scaleForTime(run: Run, request: TimedRequest): Promise<HelpfulResult> {
  const { services } = run;
  const booking = await run.step(
    { name: "book", title: "Schedule the removal of the extra servers", value: Booking },
    async () => {
      const { servers, size } = await findTimedScaling(run, request);
      const configured = await readConfiguredCount(services, request.name);
      const origin = { at: services.clock.now(), by: run.actor, runId: run.id, configured };
      await saveBookings(
        services,
        request.name,
        servers.map((server) => ({ ...server, ...origin })),
      );
      const sentence = compose`Scheduled: ${joinWithAnd(groupReturns(servers).map(describeReturn))}.`;
      return { sentence, value: { size, sentence }, changed: 1 };
    },
  );
  const result = await scaleWebs(run, request.name, booking.size);
  return { ...result, verdict: joinSentences(endSentence(result.verdict), booking.sentence) };
}
