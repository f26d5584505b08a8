import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { Services } from "#core/run/services.ts";
import { unresponsiveMs } from "#core/cluster/target.ts";

/** Milliseconds between two pings of a node, so that an isolated one is noticed within 4.5 s. */
const everyMs = 2000;

/** `due` is by the monotonic clock; infinite while a ping is pending, and after one failed. */
interface PingedNode {
  readonly cluster: Cluster;
  readonly node: Node;
  due: number;
  hasStopped: boolean;
}

/**
 * Pings nodes between two check rounds. A ping costs a node next to nothing, so check rounds, which start programs, can be
 * less frequent. When a node stops answering, a check round finds out why.
 */
export class HeartbeatMonitor {
  readonly #services: Pick<Services, "connect" | "clock">;
  readonly #signal: AbortSignal;
  readonly #onStop: (cluster: string) => void;
  readonly #pinged = new Map<string, readonly PingedNode[]>();

  /** @param onStop called with the name of the cluster when a node stops answering */
  constructor(services: Pick<Services, "connect" | "clock">, signal: AbortSignal, onStop: (cluster: string) => void) {
    this.#services = services;
    this.#signal = signal;
    this.#onStop = onStop;
  }

  /** After a check round: starts to ping the nodes that answered. Check rounds follow the others. */
  follow(cluster: Cluster, silent: readonly string[]): void {
    const due = this.#services.clock.monotonic() + everyMs;
    const answering = cluster.nodes.filter(({ name }) => !silent.includes(name));
    const nodes = answering.map((node): PingedNode => ({ cluster, node, due, hasStopped: false }));
    this.#pinged.set(cluster.blueprint.name, nodes);
  }

  forget(cluster: string): void {
    this.#pinged.delete(cluster);
  }

  /** Names of nodes that have stopped answering since the last check round. */
  stopped(cluster: string): string[] {
    return (this.#pinged.get(cluster) ?? []).filter(({ hasStopped }) => hasStopped).map(({ node }) => node.name);
  }

  ping(): void {
    const now = this.#services.clock.monotonic();
    for (const pinged of [...this.#pinged.values()].flat()) if (pinged.due <= now) void this.#pingNode(pinged);
  }

  async #pingNode(pinged: PingedNode): Promise<void> {
    const { node, cluster } = pinged;
    const { name } = cluster.blueprint;
    pinged.due = Infinity;
    try {
      await this.#services.connect(name, node).ping({ signal: this.#signal, deadlineMs: unresponsiveMs });
      pinged.due = this.#services.clock.monotonic() + everyMs;
    } catch {
      // A check round has replaced this entry meanwhile.
      if (this.#signal.aborted || this.#pinged.get(name)?.includes(pinged) !== true) return;
      pinged.hasStopped = true;
      this.#onStop(name);
    }
  }
}
