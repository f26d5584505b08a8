import type { AppsManifestCreateArguments } from "@slack/web-api";
import { stringify } from "yaml";
import type { Command } from "#core/command/command.ts";
import { OpsError } from "#core/util/errors.ts";
import { usage } from "#core/command/options.ts";
import { botScopes } from "#chat/slack/doctor.ts";
import { shortcutId } from "#chat/slack/listeners.ts";
import { fallbackCommand } from "#chat/slack/text.ts";

type Manifest = AppsManifestCreateArguments["manifest"];

/** How events arrive: over Socket Mode, or as HTTP requests to a URL. */
type Reach = { readonly kind: "socket" } | { readonly kind: "http"; readonly url: string };

/**
 * Names of Slack's built-in commands; Slack rejects an app that declares one. From its list of built-in commands and the
 * manifests it rejected.
 */
const reservedNames: ReadonlySet<string> = new Set(
  (
    "active apps archive away call collapse commands dm dnd expand feed feedback help invite join kick leave me msg mute open " +
    "part prefs pro remind remove rename search shortcuts shrug star status topic unarchive who"
  ).split(" "),
);

/** Reached through `/nonet` alone: other apps have commands of these names, and slash commands are scarce. */
const ofNonetItself: ReadonlySet<string> = new Set(["version"]);

/** Limits of Slack's manifest schema. It allows 50 commands, but Slack has been seen to refuse more than 25. */
const limits = { commands: 25, name: 32, description: 2000, hint: 1000 } as const;

/**
 * The manifest from which Slack creates the app: one slash command for each first word, and `/nonet` for all commands.
 * @throws OpsError `bad_manifest` when Slack would reject it.
 */
export function slackManifest(commands: readonly Command[], reach: Reach): Manifest {
  const url = reach.kind === "http" ? { url: reach.url } : {};
  const request = reach.kind === "http" ? { request_url: reach.url } : {};
  const words = [...new Set(commands.map(({ name }) => name.split(" ", 1)[0] ?? name))];
  const named = words
    .filter((word) => !reservedNames.has(word) && !ofNonetItself.has(word))
    .map((word) => slashCommand(word, commands));
  const all = {
    command: fallbackCommand,
    description: "Every command of Nonet",
    usage_hint: "cluster build, or help",
  };
  const slashCommands = [...named, all].map((each) => ({ ...each, ...url, should_escape: false }));
  check(slashCommands);
  return {
    _metadata: { major_version: 1 },
    display_information: {
      name: "Nonet",
      description: "Builds and runs high-availability clusters on Linode",
      background_color: "#1d2733",
    },
    features: {
      app_home: { home_tab_enabled: true, messages_tab_enabled: true, messages_tab_read_only_enabled: true },
      bot_user: { display_name: "nonet", always_online: true },
      shortcuts: [
        {
          name: "Run a Nonet command",
          type: "message",
          callback_id: shortcutId,
          description: "Run a command from a thread, where slash commands do not work",
        },
      ],
      slash_commands: slashCommands,
    },
    oauth_config: { scopes: { bot: [...botScopes] } },
    settings: {
      event_subscriptions: { ...request, bot_events: ["app_home_opened"] },
      interactivity: { is_enabled: true, ...request },
      org_deploy_enabled: false,
      socket_mode_enabled: reach.kind === "socket",
      token_rotation_enabled: false,
    },
  };
}

/** The manifest as a YAML file. */
export const manifestPage = (commands: readonly Command[], reach: Reach): string =>
  `# Slack makes the app from this: api.slack.com/apps, Create New App, From a manifest. Written by npm run docs.
${stringify(slackManifest(commands, reach), { lineWidth: 0 })}`;

interface SlashCommand {
  readonly command: string;
  readonly description: string;
  readonly usage_hint?: string;
}

/** One slash command, such as `/cluster`, for all commands that begin with its word. */
function slashCommand(word: string, commands: readonly Command[]): SlashCommand {
  const own = commands.filter(({ name }) => name === word || name.startsWith(`${word} `));
  const [only] = own;
  const rests = own.map((each) => usage(each).slice(word.length + 2));
  const hint = rests.filter(Boolean).join(" | ");
  const description =
    own.length === 1 && only !== undefined ? only.summary : `Nonet: ${own.map(({ name }) => name).join(", ")}`;
  return { command: `/${word}`, description, ...(hint === "" ? {} : { usage_hint: cut(hint, limits.hint) }) };
}

const cut = (text: string, most: number): string => (text.length <= most ? text : `${text.slice(0, most - 1)}…`);

function check(slashCommands: readonly SlashCommand[]): void {
  const problems = slashCommands.flatMap(({ command, description }) => [
    ...(command.length > limits.name ? [`${command} is longer than ${limits.name} characters`] : []),
    ...(description.length > limits.description ? [`the description of ${command} is too long`] : []),
  ]);
  if (slashCommands.length > limits.commands)
    problems.push(`${slashCommands.length} slash commands are more than ${limits.commands}`);
  if (problems.length === 0) return;
  throw new OpsError({ code: "bad_manifest", message: `Slack would reject the app: ${problems.join("; ")}.` });
}
