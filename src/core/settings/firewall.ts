import { z } from "zod";
import { roles } from "../cluster/roles.ts";
import { Network } from "../cluster/network.ts";

export const Port = z.int("a port is a number from 1 to 65535").min(1).max(65_535);
const protocols = ["tcp", "udp"] as const;

/** A port on the public addresses of a role that some networks may reach. */
export const Opening = z.strictObject({
  role: z.enum(roles).describe("The port is open on the nodes of this role."),
  port: Port.describe("This is the number of the port to open."),
  protocol: z.enum(protocols).default("tcp").describe("The port is open for this protocol."),
  from: z.array(Network).min(1, "name at least one network").describe("These networks may connect to the port."),
});
export type Opening = z.infer<typeof Opening>;

/** `198.51.100.7` and `everybody` as networks. */
function toNetworks(source: unknown): unknown[] {
  if (source === "everybody") return ["0.0.0.0/0", "::/0"];
  if (z.ipv4().safeParse(source).success) return [`${String(source)}/32`];
  return [z.ipv6().safeParse(source).success ? `${String(source)}/128` : source];
}

/** Reads the forms of `/firewall open`. All else is left for the schema to refuse, such as a port with two protocols. */
function normalizeOpening(typed: unknown): unknown {
  const opening = z.record(z.string(), z.unknown()).safeParse(typed).data;
  if (opening === undefined) return typed;
  const { port, protocol, from } = opening;
  if (typeof protocol === "string") opening["protocol"] = protocol.toLowerCase();
  if (from !== undefined && from !== null) opening["from"] = [from].flat().flatMap(toNetworks);
  const [, number, ofPort] = /^([1-9]\d*)\/(tcp|udp)$/.exec(String(port).toLowerCase()) ?? [];
  if (ofPort === undefined || (opening["protocol"] ?? ofPort) !== ofPort) return opening;
  return { ...opening, port: Number(number), protocol: ofPort };
}

const builtInNames = ["INPUT", "FORWARD", "OUTPUT", "ACCEPT", "DROP", "REJECT", "RETURN", "LOG"];

/** `f2b-*`. */
const ChainPattern = z
  .string()
  .regex(/^[\w-]{1,28}\*?$/, "a chain is named like f2b-sshd, or like f2b-* for all chains with that prefix")
  .refine(
    (pattern) => !builtInNames.some((own) => own.startsWith(pattern.replace("*", ""))),
    "this would match a chain or target of iptables itself",
  );

/** The key `firewall` of a cluster. */
export const FirewallSettings = z.strictObject({
  open: z
    .array(z.preprocess(normalizeOpening, Opening))
    .prefault([])
    .describe("These ports stay open, in addition to the ports that the cluster needs."),
  chains: z
    .array(ChainPattern)
    .default([])
    .describe(
      "These firewall chains belong to other tools, for example `blocklist-*`. Nonet keeps them as long as they only block traffic.",
    ),
});
