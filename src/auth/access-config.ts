import { z } from "zod";
import { ClusterName } from "#core/cluster/cluster.ts";
import { suggestName } from "#core/command/words.ts";
import type { Command } from "#core/command/command.ts";
import { Name, Principals, requireUnique, discordId } from "./principals.ts";
import { builtInRoles, isBuiltIn, matchesCommand, Roles } from "./rules.ts";
import { Agents } from "./agents.ts";

/** A chat channel in which people can change and approve things. */
const Channel = z
  .strictObject({
    name: Name.meta({ description: "Name of the channel in this configuration.", examples: ["ops"] }),
    slack: z
      .string()
      .regex(/^[CG][A-Z0-9]+$/, "a Slack channel id looks like C024BE91L")
      .meta({ description: "Slack channel id.", examples: ["C024BE91L"] })
      .optional(),
    discord: discordId("channel")
      .meta({ description: "Discord channel id, in quotes.", examples: ["323456789012345678"] })
      .optional(),
    clusters: z
      .array(ClusterName)
      .meta({
        description: "Only commands for these clusters are allowed in the channel.",
        examples: [["prod", "staging"]],
      })
      .optional(),
  })
  .refine(({ slack, discord }) => (slack ?? discord) !== undefined, "a channel needs an id: slack or discord");
export type Channel = z.infer<typeof Channel>;

/** The part of `nonet.yaml` about people and their rights. */
export const AccessConfig = z.object({
  people: Principals,
  agents: Agents,
  roles: Roles,
  channels: z
    .array(Channel)
    .default([])
    .superRefine((channels, context) => requireUnique(channels, ["name", "slack", "discord"], context))
    .describe("Chat channels in which people can make and approve changes. Elsewhere they can only read."),
  breakGlass: z
    .boolean()
    .default(false)
    .describe(
      "Whether the requester can approve alone in an emergency, with a reason. Another person reviews it later.",
    ),
  dataloss: z
    .strictObject({
      oneTimeCode: z
        .boolean()
        .default(false)
        .describe("Requires a one-time code from everybody who approves data loss, not only from people with `totp`."),
    })
    .default({ oneTimeCode: false })
    .describe("What an approval of data loss needs besides two people and the typed name."),
});
export type AccessConfig = z.infer<typeof AccessConfig>;

export interface ConfigProblem {
  readonly path: readonly PropertyKey[];
  readonly message: string;
}

/** The names of entries, of which one may have been meant. */
export const listNames = (entries: readonly { readonly name: string }[]): string[] => entries.map(({ name }) => name);

/** Reports a name that is not among the `known` ones, with the one that was probably meant. */
export function findUnknownName(
  kind: string,
  path: ConfigProblem["path"],
  name: string,
  known: readonly string[],
): ConfigProblem[] {
  return known.includes(name) ? [] : [{ path, message: `there is no ${kind} ${name}${suggestName(name, known)}` }];
}

/** Finds names of roles, commands, channels and options that do not exist, so that a typing error does not remove a right. */
export function findUnknownNames(
  { people, agents, roles, channels }: AccessConfig,
  commands: readonly Command[],
): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const expect = (known: boolean, path: readonly PropertyKey[], message: string) => {
    if (!known) problems.push({ path, message });
  };
  const names = listNames(commands);
  const roleNames = [...builtInRoles, ...Object.keys(roles)];
  for (const [section, members] of Object.entries({ people, agents })) {
    for (const [position, member] of members.entries()) {
      for (const [index, { role }] of member.roles.entries()) {
        problems.push(...findUnknownName("role", [section, position, "roles", index], role, roleNames));
      }
    }
  }
  for (const [position, { name, channel }] of agents.entries()) {
    problems.push(...findUnknownName("channel", ["agents", position, "channel"], channel, listNames(channels)));
    expect(
      !listNames(people).includes(name),
      ["agents", position, "name"],
      `${name} is the name of a person; choose another`,
    );
  }
  for (const [role, rules] of Object.entries(roles)) {
    expect(!isBuiltIn(role), ["roles", role], `${role} is a built-in role; choose another name`);
    for (const [position, { allow, channels: where = [], where: limits = {} }] of rules.entries()) {
      const path = ["roles", role, position];
      for (const [index, pattern] of allow.entries()) {
        const known = commands.some((command) => matchesCommand(pattern, command));
        expect(known, [...path, "allow", index], `there is no command /${pattern}${suggestName(pattern, names)}`);
      }
      for (const [index, name] of where.entries()) {
        problems.push(...findUnknownName("channel", [...path, "channels", index], name, listNames(channels)));
      }
      const allowed = commands.filter((command) => allow.some((pattern) => matchesCommand(pattern, command)));
      for (const option of Object.keys(limits)) {
        const known = allowed.some(({ input }) => Object.hasOwn(input.shape, option));
        expect(known, [...path, "where", option], `no command in this rule has the option ${option}`);
      }
    }
  }
  return problems;
}

/** Finds agents whose person is not listed. That is no error: a file that is refused would leave the removed person all rights. */
export const findOrphanedAgents = ({ people, agents }: AccessConfig): ConfigProblem[] =>
  agents
    .flatMap(({ person }, at) => findUnknownName("person", ["agents", at, "person"], person, listNames(people)))
    .map(({ path, message }) => ({ path, message: `this agent has no access, because ${message}` }));
