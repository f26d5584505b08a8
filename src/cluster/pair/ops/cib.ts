import { canonicalXml, element, type Element } from "./xml.ts";

/** A Pacemaker primitive: one resource that an agent starts, stops and monitors. */
export interface Primitive {
  readonly id: string;
  /** The resource agent, such as `ocf:heartbeat:IPaddr2`, `systemd:nginx` or `stonith:fence_linode`. */
  readonly agent: string;
  readonly parameters?: Readonly<Record<string, string>>;
  readonly meta?: Readonly<Record<string, string>>;
  readonly operations: readonly {
    readonly name: "start" | "stop" | "monitor" | "promote" | "demote";
    /** How often the operation recurs; only `monitor` has an interval. */
    readonly interval?: string;
    readonly timeout: string;
    readonly role?: "Promoted" | "Unpromoted";
  }[];
}

/** Timeouts of starting, stopping and monitoring a resource, and how often it is monitored; all in seconds. */
export const operationsOf = (
  seconds: Record<"start" | "stop" | "monitor" | "interval", number>,
): Primitive["operations"] => [
  { name: "start", timeout: `${seconds.start}s` },
  { name: "stop", timeout: `${seconds.stop}s` },
  { name: "monitor", interval: `${seconds.interval}s`, timeout: `${seconds.monitor}s` },
];

/**
 * A Pacemaker resource: a primitive, a clone that runs on all nodes, or a group whose members stay together and start
 * in order.
 */
type Resource =
  | { readonly kind: "primitive"; readonly primitive: Primitive }
  | { readonly kind: "clone"; readonly primitive: Primitive; readonly meta: Readonly<Record<string, string>> }
  | { readonly kind: "group"; readonly id: string; readonly members: readonly Primitive[] };

/** A systemd service that Pacemaker runs on both nodes of a pair. */
export const clonedService = (name: string, startSeconds: number): Resource => ({
  kind: "clone",
  primitive: {
    id: name,
    agent: `systemd:${name}`,
    operations: operationsOf({ start: startSeconds, stop: startSeconds, monitor: 20, interval: 10 }),
  },
  meta: { interleave: "true" },
});

/** A colocation and a mandatory order constraint: `resource` runs only where `after` runs, and starts after it. */
interface Follows {
  readonly resource: string;
  /** Id of the resource that must run first. A clone's id is that of its primitive with `-clone`. */
  readonly after: string;
  /** If set, `resource` runs only on the node where the clone `after` is promoted. */
  readonly promoted?: true;
}

/**
 * A colocation with optional ordering: `resource` runs only where `beside` runs. It starts after `beside` has started,
 * and also stops after `beside` has stopped.
 */
interface Beside {
  readonly resource: string;
  readonly beside: string;
}

/** A location constraint that adds `score` for `resource` on nodes whose node attribute `attribute` is above 0. */
interface Prefers {
  readonly resource: string;
  readonly attribute: string;
  readonly score: number;
}

/** The configuration of a Pacemaker cluster, as far as Nonet owns it. */
export interface Cib {
  readonly resources: readonly Resource[];
  readonly follows: readonly Follows[];
  readonly besides?: readonly Beside[];
  /**
   * Location constraints that ban a resource from a node. They keep each fence device off the node that it powers off.
   */
  readonly avoids: readonly { readonly resource: string; readonly node: string }[];
  readonly prefers?: readonly Prefers[];
  readonly properties: Readonly<Record<string, string>>;
  readonly defaults: Readonly<Record<string, string>>;
}

function nvpairs(tag: string, id: string, values: Readonly<Record<string, string>>): Element[] {
  const pairs = Object.entries(values).map(([name, value]) => element("nvpair", { id: `${id}-${name}`, name, value }));
  return pairs.length === 0 ? [] : [element(tag, { id }, pairs)];
}

function primitive(from: Primitive): Element {
  const agent = from.agent.split(":");
  const [type] = agent.slice(-1);
  const provider = agent.length === 3 ? agent[1] : undefined;
  const operations = from.operations.map(({ name, interval = "0s", timeout, role }) =>
    element("op", { id: `${from.id}-${name}-${interval}`, name, interval, timeout, role }),
  );
  return element("primitive", { id: from.id, class: agent[0], provider, type }, [
    ...nvpairs("instance_attributes", `${from.id}-parameters`, from.parameters ?? {}),
    ...nvpairs("meta_attributes", `${from.id}-meta`, from.meta ?? {}),
    element("operations", {}, operations),
  ]);
}

function resource(from: Resource): Element {
  if (from.kind === "primitive") return primitive(from.primitive);
  if (from.kind === "group") return element("group", { id: from.id }, from.members.map(primitive));
  const id = `${from.primitive.id}-clone`;
  return element("clone", { id }, [...nvpairs("meta_attributes", `${id}-meta`, from.meta), primitive(from.primitive)]);
}

/** The `resources` section in canonical form. */
export function resourcesXml(cib: Cib): string {
  return canonicalXml(element("resources", {}, cib.resources.map(resource)));
}

/**
 * The `constraints` section of the CIB as canonical XML: colocation and order constraints for `follows` and `besides`,
 * and location constraints for `avoids` and `prefers`.
 */
export function constraintsXml(cib: Cib): string {
  const constraints = cib.follows.flatMap(({ resource: rsc, after, promoted }) => [
    element("rsc_colocation", {
      id: `${rsc}-with-${after}`,
      rsc,
      "with-rsc": after,
      "with-rsc-role": promoted && "Promoted",
      "rsc-role": promoted && "Started",
      score: "INFINITY",
    }),
    element("rsc_order", {
      id: `${rsc}-after-${after}`,
      first: after,
      // oxlint-disable-next-line unicorn/no-thenable -- Pacemaker's own word, and nothing awaits it
      then: rsc,
      "first-action": promoted && "promote",
      "then-action": promoted && "start",
      kind: "Mandatory",
    }),
  ]);
  const besides = (cib.besides ?? []).flatMap(({ resource: rsc, beside }) => [
    element("rsc_colocation", { id: `${rsc}-with-${beside}`, rsc, "with-rsc": beside, score: "INFINITY" }),
    ...["start", "stop"].map((action) =>
      element("rsc_order", {
        id: `${rsc}-${action}s-after-${beside}`,
        first: beside,
        // oxlint-disable-next-line unicorn/no-thenable -- Pacemaker's own word, and nothing awaits it
        then: rsc,
        "first-action": action,
        "then-action": action,
        // An optional order applies only if both resources start, or both stop, in the same transition.
        kind: "Optional",
        symmetrical: "false",
      }),
    ),
  ]);
  const locations = cib.avoids.map(({ resource: rsc, node }) =>
    element("rsc_location", { id: `${rsc}-avoids-${node}`, rsc, node, score: "-INFINITY" }),
  );
  return canonicalXml(
    element("constraints", {}, [...constraints, ...besides, ...locations, ...(cib.prefers ?? []).map(preference)]),
  );
}

function preference({ resource: rsc, attribute, score }: Prefers): Element {
  const id = `${rsc}-prefers-${attribute}`;
  const above = { id: `${id}-above`, attribute, operation: "gt", value: "0", type: "integer" };
  const rule = element("rule", { id: `${id}-rule`, score: String(score) }, [element("expression", above)]);
  return element("rsc_location", { id, rsc }, [rule]);
}

/** A section of name/value pairs, for `cibadmin --modify`. */
export function valuesXml(section: "crm_config" | "rsc_defaults", values: Readonly<Record<string, string>>): string {
  return section === "crm_config"
    ? canonicalXml(element(section, {}, nvpairs("cluster_property_set", "cib-bootstrap-options", values)))
    : canonicalXml(element(section, {}, nvpairs("meta_attributes", "rsc_defaults-options", values)));
}
