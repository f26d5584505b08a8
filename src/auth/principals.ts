import { Timezone } from "#core/util/hours.ts";
import { z } from "zod";
import type { Identity } from "#core/command/caller.ts";
import { ClusterName } from "#core/cluster/cluster.ts";

/** Name of a person, role or channel. */
export const Name = z.string().regex(/^[a-z][a-z0-9._-]{0,31}$/, "a name is lower-case letters, digits, dots, dashes");

/** An id of Discord. Without quotes, YAML would round it. */
export function discordId(of: "user" | "channel" | "server" | "application") {
  const message = `a Discord ${of} id is 17 to 20 digits; quote it`;
  return z.string(message).regex(/^\d{17,20}$/, message);
}

/** `operator` or `operator on staging`: a role, everywhere or on one cluster. */
export const Grant = z
  .string()
  .regex(/^\S+( on \S+)?$/, "a role is written like operator, or like operator on staging")
  .transform((text, context) => {
    const [role = "", cluster] = text.split(" on ");
    if (cluster === undefined) return { role, cluster: null };
    const known = ClusterName.safeParse(cluster);
    for (const { message } of known.error?.issues ?? []) context.addIssue({ code: "custom", message });
    return { role, cluster };
  });
export type RoleGrant = z.infer<typeof Grant>;

/** A person, with all accounts. */
const Principal = z
  .strictObject({
    name: Name.meta({ description: "The person's name on cards and in the audit log.", examples: ["alice"] }),
    roles: z
      .array(Grant)
      .default([])
      .meta({
        description: "Roles, everywhere or on one cluster. Without one, the person has no rights.",
        examples: [["viewer", "operator on staging"]],
      }),
    slack: z
      .string()
      .regex(/^[UW][A-Z0-9]+$/, "a Slack user id looks like U024BE7LH")
      .meta({ description: "Slack user id.", examples: ["U024BE7LH"] })
      .optional(),
    discord: discordId("user")
      .meta({ description: "Discord user id, in quotes.", examples: ["123456789012345678"] })
      .optional(),
    console: z
      .string()
      .min(1)
      .meta({ description: "Login name on the machine that the bot runs on.", examples: ["alice"] })
      .optional(),
    timezone: Timezone.meta({
      description:
        "Time zone of the times that this person types. Default: the zone of `nights`, or else that of the bot's machine.",
      examples: ["Europe/Berlin"],
    }).optional(),
    totp: z
      .boolean()
      .meta({ description: "Asks this person for a one-time code with each approval of data loss.", examples: [true] })
      .optional(),
  })
  .refine(
    ({ slack, discord, console }) => [slack, discord, console].some((id) => id !== undefined),
    "a person needs an account: slack, discord or console",
  );
export type Principal = z.infer<typeof Principal>;

/** If it is empty, only the user who runs the bot has rights. */
export const Principals = z
  .array(Principal)
  .default([])
  .describe(
    "Everybody who has any rights, with their accounts on each platform. [Access](bot/access.md) explains the rules.",
  )
  .superRefine((people, context) => requireUnique(people, ["name", "slack", "discord", "console"], context));

/** Reports entries of a list that have the same value in one of these fields. */
export function requireUnique<F extends string>(
  list: readonly { readonly [field in F]?: string | undefined }[],
  fields: readonly F[],
  context: z.RefinementCtx,
): void {
  for (const field of fields) {
    const seen = new Set<string>();
    for (const [position, entry] of list.entries()) {
      const value = entry[field];
      if (value === undefined) continue;
      if (seen.has(value))
        context.addIssue({ code: "custom", path: [position, field], message: `${value} is listed twice` });
      seen.add(value);
    }
  }
}

/**
 * The person who owns an account. The user who runs the bot could read all of its secrets anyway, so without an entry that
 * user is an admin at the consoles. At the web console people are identified by name, because they sign in by a link that
 * they asked for under another account.
 */
export function findPrincipal(
  people: readonly Principal[],
  { via, id }: Identity,
  owner: string,
): Principal | undefined {
  if (via === "agent") return undefined;
  const known = people.find((person) => person[via === "web" ? "name" : via] === id);
  if (known !== undefined || (via !== "console" && via !== "web") || id !== owner) return known;
  return { name: owner, roles: [{ role: "admin", cluster: null }], console: owner };
}

/** A person's accounts, in this order of platforms. */
export const accountsOf = (person: Principal): Identity[] =>
  (["slack", "discord", "console"] as const).flatMap((via) =>
    person[via] === undefined ? [] : [{ via, id: person[via] }],
  );

/** `viewer`, `operator on staging`. */
export const formatGrant = ({ role, cluster }: RoleGrant): string =>
  cluster === null ? role : `${role} on ${cluster}`;
