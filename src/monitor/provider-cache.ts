import { generationOf } from "#core/cluster/generation.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { Services } from "#core/run/services.ts";
import { queryProvider } from "#cluster/health/observe-cluster.ts";
import type { ProviderObservation } from "#cluster/observation/observation.ts";
import { observeWithin } from "./in-time.ts";

/** Milliseconds between two requests to Linode, which limits them for each account. */
const everyMs = 60_000;
/** Maximum age of a cached reply in milliseconds. */
const staleMs = 5 * 60_000;
/** Timeout in milliseconds: an unreachable node must be reported soon, also when Linode does not answer. */
const timeoutMs = 2000;

export interface ProviderCache {
  /** The cached state, or a new one when that is old or the request is `urgent`. */
  ask(cluster: Cluster, signal: AbortSignal, urgent: boolean): Promise<Observed<ProviderObservation>>;
  forget(cluster: string): void;
}

export function createProviderCache(services: Pick<Services, "cloud" | "clock">): ProviderCache {
  const cached = new Map<
    string,
    { readonly at: number; readonly generation: number; readonly value: ProviderObservation }
  >();
  return {
    async ask(cluster, signal, urgent) {
      const { name } = cluster.blueprint;
      const now = services.clock.monotonic();
      const generation = generationOf(cluster.blueprint);
      // An answer about the addresses of other machines says nothing about these.
      if (cached.get(name)?.generation !== generation) cached.delete(name);
      const last = cached.get(name);
      if (last !== undefined && !urgent && now - last.at < everyMs) return { known: true, value: last.value };
      const observed = await observeWithin(signal, timeoutMs, (context) =>
        queryProvider({ ...context, services }, cluster),
      );
      if (observed.known) cached.set(name, { at: now, generation, value: observed.value });
      else if (last !== undefined && now - last.at < staleMs) return { known: true, value: last.value };
      return observed;
    },
    forget: (cluster) => void cached.delete(cluster),
  };
}
