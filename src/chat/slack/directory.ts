import type { WebClient } from "@slack/web-api";
import { z } from "zod";
import { OpsError } from "#core/util/errors.ts";
import type { Secret } from "#core/util/secret.ts";
import { findByName, type ChatEntry } from "../find-by-name.ts";
import { openSilentClient, readPages } from "./client.ts";
import { throwUserError } from "./errors.ts";
import type { AllowedWorkspace } from "./origin.ts";
import { slackPeople } from "./people.ts";

/** What `nonet.yaml` names by id, found by the names that people know. */
export interface SlackDirectory {
  /** The workspace and the app that the token belongs to. */
  readonly workspace: AllowedWorkspace;
  /** The channels that the bot is in. */
  channels(): Promise<ChatEntry[]>;
  /** @throws OpsError also for bots, guests and people of other workspaces, who can have no rights. */
  findPerson(text: string): Promise<ChatEntry>;
}

const Users = z.object({
  members: z.array(
    z.object({
      id: z.string(),
      name: z.string(),
      tz: z.string().nullish(),
      deleted: z.boolean().default(false),
      profile: z.object({ real_name: z.string().default(""), display_name: z.string().default("") }),
    }),
  ),
});
const Channels = z.object({ channels: z.array(z.object({ id: z.string(), name: z.string() })) });
/** Entries per page, as Slack recommends. */
const limit = 200;

/** @throws OpsError when Slack rejects the token. */
export async function openSlackDirectory(botToken: Secret<string>, apiUrl: string): Promise<SlackDirectory> {
  const slack = openSilentClient(botToken, apiUrl);
  const call = <T>(work: (web: WebClient) => Promise<T>) => slack.call("urgent", work).catch(throwUserError);
  const { bot_id: bot, team_id: team, enterprise_id: enterprise = null } = await call((web) => web.auth.test());
  const app = bot === undefined ? undefined : (await call((web) => web.bots.info({ bot }))).bot?.app_id;
  if (team === undefined || app === undefined) {
    throw new OpsError({ code: "slack_wrong_token", message: "This is not the bot token of a Slack app." });
  }
  const workspace = { team, enterprise, app };
  const people = slackPeople(slack, workspace, () => performance.now());
  return {
    workspace,
    async channels() {
      const query = { types: "public_channel,private_channel", exclude_archived: true, limit };
      const pages = await readPages(slack, "users.conversations", query).catch(throwUserError);
      return pages.flatMap((page) => Channels.parse(page).channels).map(({ id, name }) => ({ id, names: [name] }));
    },
    async findPerson(text) {
      const pages = await readPages(slack, "users.list", { limit }).catch(throwUserError);
      const active = pages.flatMap((page) => Users.parse(page).members).filter(({ deleted }) => !deleted);
      const users = active.map(({ id, name, profile, tz }) => ({
        id,
        timezone: tz ?? undefined,
        names: [...new Set([name, profile.display_name, profile.real_name])].filter((each) => each !== ""),
      }));
      const person = findByName("Slack user", text, users);
      await people.checkUser(person.id);
      return person;
    },
  };
}
