import { docsPath } from "./command-line.ts";
import { cleanWord } from "./words.ts";

const build = "then run /cluster build.";
const noUndo = "Nonet has no general undo. /runs list shows what was done, and /site rollback undoes a deploy.";
const packages = `List extra packages under “packages” in nonet.yaml, ${build}`;

/** All that Nonet says it cannot do. A line asks for it if it has one word from every group. */
const wishes: readonly { readonly words: readonly (readonly string[])[]; readonly answer: string }[] = [
  {
    words: [
      ["ssh", "sshkey", "pubkey", "authorized_keys"],
      ["add", "give", "grant", "remove", "revoke", "delete", "allow", "addkey", "key"],
    ],
    answer: `Edit people's SSH keys under “rootKeys” in nonet.yaml, ${build} /inspect node prints the ssh command.`,
  },
  {
    words: [["key"], ["add", "give", "grant", "remove", "revoke", "delete"]],
    answer: `Edit people's SSH keys under “rootKeys” in nonet.yaml, ${build} /cluster rekey rotates Nonet's own keys.`,
  },
  {
    words: [["ssh", "shell", "bash", "exec", "sudo"]],
    answer:
      "Nonet runs no shell commands on nodes. /inspect node prints the ssh command, and /site run runs a site's own tools.",
  },
  {
    words: [
      ["ban", "block", "deny", "allow", "open"],
      ["permanently", "permanent", "forever"],
    ],
    answer: `/firewall block and /firewall open last 90 days at most. To open a port permanently, add it to “firewall.open” in nonet.yaml, ${build}`,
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
    answer:
      "/site run CLUSTER SITE sql runs a statement in a site's database. For anything else, /inspect node prints the ssh command.",
  },
  {
    words: [
      ["service", "systemctl"],
      ["stop", "disable", "mask"],
    ],
    answer: "Nonet does not stop services. After /node drain, you can stop a service yourself.",
  },
  {
    words: [
      ["mariadb", "mysql", "db", "database", "nginx"],
      ["set", "setting", "variable", "tune", "config", "configure"],
    ],
    answer: `Put settings under “mariadb” or “nginx” in nonet.yaml, ${build}`,
  },
  {
    words: [
      ["replication", "slave", "replica"],
      ["pause", "stop", "suspend"],
    ],
    answer: `Nonet does not stop replication. After /node drain of the standby, you can stop it yourself (${docsPath("cluster/databases.md")}).`,
  },
  {
    words: [["cache"], ["clear", "purge", "flush", "empty", "invalidate"]],
    answer:
      "Nonet cannot clear the page cache, whose pages expire after five seconds. To clear a site's own cache, add the tool for it to the site's “commands” in nonet.yaml.",
  },
];

/** Says how to get what a line asks for, where that is no command. */
export function findAdvice(line: string): string | undefined {
  if (/^\/?(?:nonet )?undo$/i.test(line.trim())) return noUndo;
  const words = line.split(/[\s"-]+/, 8).map((word) => cleanWord(word));
  const has = (group: readonly string[]) => group.some((one) => words.includes(one) || words.includes(`${one}s`));
  return wishes.find((wish) => wish.words.every(has))?.answer;
}
