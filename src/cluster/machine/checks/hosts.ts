import type { Observed } from "#core/cluster/fact.ts";
import type { HostState } from "../ops/facts/host.ts";
import {
  createAlert,
  checkObserved,
  checkResult,
  type Alert,
  type DetailedCheckResult,
} from "#cluster/observation/alert.ts";

/** Minimum percentage of available memory. */
const minMemoryPercent = 5;

export interface PreviousHostState {
  readonly uptimeSeconds: number;
  readonly outOfMemory: number;
}

/**
 * Finds low memory, processes killed by the OOM killer since the last check, and failed systemd units. Keys are `memory
 * NODE`, `oom NODE` and `units NODE`, and `query NODE` for a query that was killed to save a database's memory or disk.
 */
export function checkHost(
  name: string,
  observed: Observed<HostState>,
  before: PreviousHostState | null = null,
): DetailedCheckResult {
  const prefixes = ["memory", "oom", "units", "query"].map((word) => `${word} ${name}`);
  return checkObserved(observed, name, prefixes, (host) =>
    checkResult(
      checkUnits(name, host),
      checkKills(name, host, before),
      checkMemory(name, host),
      checkEndedSession(name, host),
    ),
  );
}

function checkUnits(name: string, { failed }: HostState): Alert | null {
  if (failed.length === 0) return null;
  return createAlert(
    "units",
    { node: name },
    {
      title: `failed systemd units on ${name}: ${failed.join(", ")}`,
    },
  );
}

function checkKills(name: string, host: HostState, before: PreviousHostState | null): Alert | null {
  if (before === null) return null;
  const isSameBoot = host.uptimeSeconds >= before.uptimeSeconds;
  const killed = host.outOfMemory - (isSameBoot ? before.outOfMemory : 0);
  if (killed <= 0) return null;
  return createAlert(
    "oom",
    { node: name },
    {
      title: `${name} ran out of memory; the kernel killed ${killed === 1 ? "a process" : `${killed} processes`}`,
      facts: [["available", `${host.memoryMb.available} of ${host.memoryMb.total} MB`]],
    },
  );
}

function checkMemory(name: string, { memoryMb: { total, available } }: HostState): Alert | null {
  if (available * 100 >= total * minMemoryPercent) return null;
  return createAlert(
    "memory",
    { node: name },
    {
      title: `${name} has ${available} of ${total} MB of memory available`,
    },
  );
}

function checkEndedSession(name: string, { endedSession }: HostState): Alert | null {
  if (endedSession === undefined) return null;
  return createAlert(
    "query",
    { node: name },
    {
      title: `${name} terminated a query of the user ${endedSession.user}, which was about to use up the node's ${endedSession.resource}`,
    },
  );
}
