import { docsPath } from "./command-line.ts";
import { cleanWord } from "./words.ts";

const build = "and /cluster build applies it.";
const noUndo = "Nonet has no general undo. /runs list shows what was done, and /site rollback takes a deploy back.";
const packages = `Further packages are “packages” in nonet.yaml, ${build}`;

/** All that Nonet says it cannot do. A line asks for it if it has one word from every group. */
const wishes: readonly { readonly words: readonly (readonly string[])[]; readonly answer: string }[] = [
  {
    words: [
      ["ssh", "sshkey", "pubkey", "authorized_keys"],
      ["add", "give", "grant", "remove", "revoke", "delete", "allow", "addkey", "key"],
    ],
    answer: `People's SSH keys are “rootKeys” in nonet.yaml, ${build} /inspect node prints the ssh line.`,
  },
  {
    words: [["key"], ["add", "give", "grant", "remove", "revoke", "delete"]],
    answer: `People's SSH keys are “rootKeys” in nonet.yaml, ${build} /cluster rekey rotates Nonet's own keys.`,
  },
  {
    words: [["ssh", "shell", "bash", "exec", "sudo"]],
    answer:
      "Nonet runs no shell commands on nodes. /inspect node prints the ssh line, and /site run runs a site's own tools.",
  },
  {
    words: [
      ["ban", "block", "deny", "allow", "open"],
      ["permanently", "permanent", "forever"],
    ],
    answer: `/firewall block and /firewall open last 90 days at most. Lasting openings are “firewall.open” in nonet.yaml, ${build}`,
  },
  { words: [["apt", "package", "cluster", "node"], ["install"]], answer: packages },
  {
    words: [
      ["apt", "package"],
      ["add", "remove"],
    ],
    answer: packages,
  },
  {
    words: [
      ["cluster", "node", "scale", "build", "upgrade"],
      ["undo", "revert", "rollback"],
    ],
    answer: noUndo,
  },
  {
    words: [
      ["db", "mysql", "mariadb", "sql"],
      ["select", "insert", "grant", "alter"],
    ],
    answer: "Nonet runs no SQL. /inspect node prints the ssh line.",
  },
  {
    words: [
      ["service", "systemctl"],
      ["stop", "disable", "mask"],
    ],
    answer: "Nonet stops no service, but after /node drain it leaves that to you.",
  },
  {
    words: [
      ["mariadb", "mysql", "db", "database", "nginx"],
      ["set", "setting", "variable", "tune", "config", "configure"],
    ],
    answer: `Settings are “mariadb” and “nginx” in nonet.yaml, ${build}`,
  },
  {
    words: [
      ["replication", "slave", "replica"],
      ["pause", "stop", "suspend"],
    ],
    answer: `Nonet does not stop replication, but after /node drain of the standby it leaves that to you (${docsPath("cluster/databases.md")}).`,
  },
  {
    words: [["cache"], ["clear", "purge", "flush", "empty", "invalidate"]],
    answer:
      "Nonet cannot clear the page cache, whose pages expire after five seconds. A tool that clears a site's own cache belongs under its “commands” in nonet.yaml.",
  },
];

/** Says how to get what a line asks for, where that is no command. */
export function findAdvice(line: string): string | undefined {
  if (/^\/?(?:nonet )?undo$/i.test(line.trim())) return noUndo;
  const words = line.split(/[\s"-]+/, 8).map((word) => cleanWord(word));
  const has = (group: readonly string[]) => group.some((one) => words.includes(one) || words.includes(`${one}s`));
  return wishes.find((wish) => wish.words.every(has))?.answer;
}
