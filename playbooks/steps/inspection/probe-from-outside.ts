import { reachabilityMismatches, type ExpectedPorts } from "#cluster/firewall/checks/reachability.ts";
import { sftpPort } from "#cluster/firewall/desired/flows.ts";
import type { PortScanner } from "#core/run/services.ts";

/** The ports of SSH and SFTP. They are open to some networks only, and the bot's network may be among those. */
const restrictedPorts = [322, sftpPort];

interface OutsideProbes {
  /** Differences from the flow matrix that count as a fault of the cluster. */
  readonly wrong: readonly string[];
  /** Says how many probes matched the flow matrix, or why the probes from outside prove nothing. */
  readonly sentence: string;
}

/**
 * Probes the cluster's public addresses from an address that the firewalls do not know. If the scanner has no such
 * address, probes what it can from the bot's usual address.
 */
export async function probeFromOutside(
  scanner: PortScanner,
  wanted: readonly ExpectedPorts[],
  ports: readonly number[],
  signal: AbortSignal,
): Promise<OutsideProbes> {
  const targets = wanted.map(({ address }) => ({ address, ports }));
  const probes = `${wanted.length * ports.length} probes`;
  const found = await scanner.scan(targets, signal);
  if (found !== null)
    return {
      wrong: reachabilityMismatches("The internet", wanted, found),
      sentence: `The ${probes} from outside also match.`,
    };

  const own = (await scanner.scanAsOperator?.(targets, signal)) ?? null;
  if (own === null) return { wrong: [], sentence: "Nothing was probed from outside." };
  const allowed = wanted.map((one) => ({ ...one, opened: [...(one.opened ?? []), ...restrictedPorts] }));
  const [difference] = reachabilityMismatches("Nonet", allowed, own);
  // A mismatch is no fault here, because the bot's network was not chosen for scans: offices block ports, and home
  // routers answer on some ports themselves.
  const sentence =
    difference === undefined
      ? `The ${probes} from Nonet's own address also match; to probe SSH and SFTP from an untrusted address, set NONET_SCAN_FROM.`
      : `Not confirmed from outside, perhaps because of Nonet's own network: ${difference}`;
  return { wrong: [], sentence };
}
