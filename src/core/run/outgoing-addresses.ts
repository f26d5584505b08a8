import { joinWithAnd } from "../util/format.ts";

interface Machine {
  readonly node: string;
}

/** The fields of a plan that say which machines come and go. */
interface MachineChanges {
  readonly cluster: string | null;
  readonly creates: readonly Machine[];
  readonly deletes: readonly Machine[];
}

const listWebServers = (machines: readonly Machine[]): string[] =>
  machines.map(({ node }) => node).filter((node) => /^web\d+$/.test(node));

/**
 * Warns of a plan that creates or deletes a web server. Sites call other services from each web server's own addresses, and some
 * services accept only those that they know.
 */
export function listAddressWarnings({ cluster, creates, deletes }: MachineChanges): string[] {
  const [created, deleted] = [listWebServers(creates), listWebServers(deletes)];
  if (created.length + deleted.length === 0) return [];
  const change =
    created.length > 0
      ? `will come from new addresses, those of ${joinWithAnd(created)}`
      : `will no longer come from the addresses of ${joinWithAnd(deleted)}`;
  return [
    `Outgoing requests from the sites ${change}. Update services that accept only known addresses; /site status ${cluster} lists the addresses.`,
  ];
}
