import { z } from "zod";
import { ClusterName } from "#core/cluster/cluster.ts";
import type { Access, Command } from "#core/command/command.ts";
import type { Risk } from "#core/run/risk.ts";
import { joinWithOr } from "#core/util/format.ts";
import { Name, type RoleGrant } from "./principals.ts";

const Scalar = z.union([z.string(), z.number(), z.boolean()]);

/** Allowed values of an option: one, several, or a range of numbers. */
const Limit = z.union(
  [
    Scalar,
    z.array(Scalar),
    z
      .strictObject({ min: z.number().optional(), max: z.number().optional() })
      .refine(({ min, max }) => (min ?? max) !== undefined, "a limit needs min or max"),
  ],
  "a limit is a value, a list of values, or { min: 2, max: 4 }",
);
export type Limit = z.infer<typeof Limit>;

/** A right. Conditions that are left out do not limit it. */
const Rule = z
  .strictObject({
    allow: z
      .array(z.string().regex(/^(\*|[a-z][a-z-]*( [a-z][a-z-]*)*( \*)?)$/, "write a command like cluster status"))
      .default([])
      .describe("Commands: one (`cluster status`), all of a kind (`cluster *`) or all (`*`)."),
    approve: z
      .array(z.enum(["reversible", "outage", "dataloss"]))
      .default([])
      .describe("Risk levels of the plans that this role may approve."),
    clusters: z.array(ClusterName).describe("Only on these clusters.").optional(),
    channels: z.array(Name).describe("Only in these channels.").optional(),
    where: z
      .record(z.string(), Limit)
      .describe("Limits of options: a value, a list of values, or `{ min: 2, max: 4 }`.")
      .optional(),
  })
  .refine(({ allow, approve }) => allow.length + approve.length > 0, "a rule needs allow or approve")
  .refine(
    ({ approve, where }) => approve.length === 0 || where === undefined,
    "“where” limits commands, not approvals: write two rules",
  );

/** Custom roles, by name. */
export const Roles = z
  .record(Name, z.array(Rule))
  .default({})
  .meta({
    description:
      "Custom roles, in addition to `viewer`, `operator` and `admin`: lists of rules, one of which must match.",
    examples: [
      {
        builder: [
          { allow: ["cluster scale"], clusters: ["staging"], channels: ["ops"], where: { count: { min: 2, max: 4 } } },
          { approve: ["outage"], clusters: ["staging"] },
        ],
      },
    ],
  });
export type Roles = z.infer<typeof Roles>;

/** A rule of a custom or built-in role, as a person has it. */
export interface GrantedRule {
  readonly role: string;
  uses(command: Command): boolean;
  readonly approve: readonly Risk[];
  /** `null` for all clusters. */
  readonly clusters: readonly string[] | null;
  /** `null` for all channels and consoles. */
  readonly channels: readonly string[] | null;
  readonly where: Readonly<Record<string, Limit>>;
}

const levels: readonly Access[] = ["anyone", "viewer", "operator", "admin"];

/** Built-in roles: they allow commands with this `access` or less, and approvals of these risks. */
const builtIn: Readonly<Record<string, { readonly access: Access; readonly approve: readonly Risk[] }>> = {
  viewer: { access: "viewer", approve: [] },
  operator: { access: "operator", approve: ["reversible", "outage"] },
  admin: { access: "admin", approve: ["reversible", "outage", "dataloss"] },
};

/** Names of the built-in roles. */
export const builtInRoles: readonly string[] = Object.keys(builtIn);

/** Whether a role of this name is built in. */
export const isBuiltIn = (role: string): boolean => Object.hasOwn(builtIn, role);

/** The rules of a role, limited to the cluster of the grant; none for an unknown role. */
export function rulesOf({ role, cluster }: RoleGrant, roles: Roles): GrantedRule[] {
  const level = isBuiltIn(role) ? builtIn[role] : undefined;
  if (level !== undefined) {
    const uses = (command: Command) => levels.indexOf(command.access) <= levels.indexOf(level.access);
    return [
      { role, uses, approve: level.approve, clusters: cluster === null ? null : [cluster], channels: null, where: {} },
    ];
  }
  const rules = Object.hasOwn(roles, role) ? roles[role] : undefined;
  return (rules ?? []).map(({ allow, approve, clusters = null, channels = null, where = {} }) => ({
    role,
    uses: (command) => allow.some((pattern) => matchesCommand(pattern, command)),
    approve,
    clusters: cluster === null ? clusters : (clusters ?? [cluster]).filter((name) => name === cluster),
    channels,
    where,
  }));
}

/** Names of the roles with a matching rule; of the built-in ones only the one with the fewest rights. */
export function rolesWith(roles: Roles, matches: (rule: GrantedRule) => boolean): string[] {
  const withRule = (names: readonly string[]) =>
    names.filter((role) => rulesOf({ role, cluster: null }, roles).some((rule) => matches(rule)));
  return [...withRule(Object.keys(builtIn)).slice(0, 1), ...withRule(Object.keys(roles))];
}

/** Whether `cluster *` names `cluster status`. */
export function matchesCommand(
  pattern: string,
  { name, grantedAs = name }: Pick<Command, "name" | "grantedAs">,
): boolean {
  if (pattern === "*") return true;
  return [name, grantedAs].some((each) =>
    pattern.endsWith(" *") ? each.startsWith(pattern.slice(0, -1)) : each === pattern,
  );
}

/** Whether a value is within the limit. A value that was left out never is. */
export function isWithinLimit(limit: Limit, value: unknown): boolean {
  if (Array.isArray(limit)) return limit.some((allowed) => allowed === value);
  if (typeof limit !== "object") return limit === value;
  const { min = -Infinity, max = Infinity } = limit;
  return typeof value === "number" && value >= min && value <= max;
}

/** `web of at most 4`. */
export function formatLimit(option: string, limit: Limit): string {
  if (Array.isArray(limit)) return `${option} ${joinWithOr(limit.map(String))}`;
  if (typeof limit !== "object") return `${option} ${limit}`;
  const bounds = [
    ...(limit.min === undefined ? [] : [`at least ${limit.min}`]),
    ...(limit.max === undefined ? [] : [`at most ${limit.max}`]),
  ];
  return `${option} of ${bounds.join(" and ")}`;
}
