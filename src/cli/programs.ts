/** One program of the `nonet` command. */
export interface Program {
  /** What it does, in one short line. */
  readonly summary: string;
  /** What may follow the name beside flags: `'/COMMAND'`. Without it, only flags may. */
  readonly operands?: string;
  /** Each flag as people type it, with its value if it takes one (`--picture FILE`), and what it does. */
  readonly flags?: Readonly<Record<string, string>>;
  /** What follows the name, and what that does. The first one is the usual call. */
  readonly examples: Readonly<Record<string, string>>;
}
export type Programs = Readonly<Record<string, Program>>;

/** What `nonet NAME` takes. Each program reads its own arguments, after `checkArguments` has refused those not listed here. */
export const programs: Programs = {
  init: {
    summary: "sets up Nonet interactively, and writes nonet.yaml and .env",
    flags: {
      "--name CLUSTER": "name of the cluster; prod by default",
      "--region REGION": "Linode region of the cluster",
      "--admin-region REGION": "a different region, for the monitoring node",
      "--size SIZE": "small, medium or large",
      "--domain DOMAINS": "domains of the first site",
      "--certificates ANSWER":
        "yes (accepts Let's Encrypt's terms), no, or another certificate authority's ACME URL; no default",
      "--backups ANSWER": "yes (the default; object storage is billed), no, or the region for the backups",
      "--operators NETWORKS": "networks that may reach the nodes by SSH; one must include this machine's address",
      "--chat CHAT": "what to set up: slack, discord, both or none",
      "--slack-channel CHANNEL": "where in Slack the team changes and approves things",
      "--discord-server SERVER": "the Discord server, by name or id",
      "--discord-channel CHANNEL": "where in Discord the team changes and approves things",
      "--person PERSON": "a person's name, role and accounts; can be repeated",
      "--timezone ZONE": "time zone of these people, or of everyone; default: their Slack profile's, or this machine's",
      "--break-glass ANSWER": "yes lets one person approve alone in an emergency",
    },
    examples: {
      "": "asks questions, checks each answer immediately, and writes both files at the end",
      "--certificates yes --chat slack --person 'alice admin slack=U024BE7LH'":
        "for scripts: reads secrets from variables named as in .env; asks nothing without a terminal",
    },
  },
  demo: {
    summary: "shows Nonet with a simulated cluster, in your browser",
    flags: {
      "--real": "builds real machines here (Debian, root, 3 GB of memory), in the terminal",
      "--simulated": "simulates the machines, in the terminal",
      "--once": "exits after the build, and prints one line of JSON",
      "--picture FILE": "saves the card of the build as PNG",
    },
    examples: {
      "": "a first look, in ten seconds; needs no root",
      "--real": "nine machines of your own to break and repair, in ten minutes",
    },
  },
  doctor: {
    summary: "checks configuration, tokens and connections, and changes nothing",
    flags: { "--report FILE": "also writes a bug report, without secrets, names or addresses, to a new file" },
    examples: {
      "": "says what is wrong and how to fix it",
      "--report report.txt": "saves versions, failed steps, the last builds and drills, and what Linode answered",
    },
  },
  start: {
    summary: "starts the bot, with a prompt if this is a terminal",
    examples: { "": "runs until you type exit, or stop it with SIGTERM" },
  },
  completion: {
    summary: "prints a shell completion script for programs, options, commands and clusters",
    operands: "bash|zsh|fish",
    examples: {
      "bash > ~/.local/share/bash-completion/completions/nonet": "for bash; takes effect in new shells",
      'zsh > "${fpath[1]}/_nonet"': "for zsh",
      "fish > ~/.config/fish/completions/nonet.fish": "for fish",
    },
  },
  run: {
    summary: "runs one command, in the running bot if there is one",
    operands: "'/COMMAND'",
    flags: {
      "--json": "prints one JSON object instead of cards",
      "--yes": "approves the plan",
      "--as USER": "runs it as another user of this machine",
    },
    examples: {
      "'/cluster status prod'": "shows the state of a cluster",
      "'/cluster status' --help": "explains a command, with examples",
      "'/cluster status prod' --json": "prints the state as one line of JSON, for scripts",
      "'/failover db prod' --yes": "also approves the plan",
    },
  },
  backup: {
    summary: "copies the store to a new file while the bot is running",
    operands: "FILE",
    examples: { "nonet-2026-01-31.db": "also checks that the copy opens, and deletes a copy that fails" },
  },
  "recovery-sheet": {
    summary: "prints the sheet to keep elsewhere, which opens the backups if everything else is lost",
    operands: "[CLUSTER]",
    flags: { "--file FILE": "writes it to a new file that only you can read" },
    examples: {
      prod: "shows the sheet; once you have stored it, asks for the word printed on it",
      "prod --file sheet.txt": "for a printer or a password manager",
    },
  },
  restore: {
    summary: "restores a bot on a new machine, with a recovery sheet and a Linode token",
    operands: "[FILE]",
    examples: {
      "": "asks for the lines of the sheet",
      "sheet.txt": "reads them from a file, such as the text of a photo",
    },
  },
  rekey: {
    summary: "encrypts the store's secrets with a new key, while no bot runs",
    examples: { "": "replaces the key file; if you supply your own key, set NONET_NEW_KEY to the new key" },
  },
  service: {
    summary: "installs Nonet as a systemd service, or removes the service",
    operands: "install|uninstall",
    examples: {
      install: "takes over nonet.yaml, .env and the store; run it again to repair anything missing",
      uninstall: "never deletes the store, the key or the configuration",
    },
  },
  update: {
    summary: "updates the service to another version, and copies the store so that you can roll back",
    operands: "[FILE|FOLDER|URL]",
    flags: { "--back": "returns to the version before the last update" },
    examples: {
      "": "updates from the source that the service was installed from",
      "nonet-0.5.0.tgz": "installs this package",
      "git+https://git.example.org/nonet.git": "installs from git",
      "--back": "returns to the previous version",
    },
  },
};
