import { z } from "zod";
import { operation } from "../../../core/cluster/operation.ts";
import { runScript, sh } from "../../../core/cluster/shell.ts";

/** How the comment of each of these rules begins. */
export const drainComment = "/node drain ";

const savedPath = "/etc/iptables/rules.v4";
const marker = `--comment "${drainComment}`;

const Rules = z.array(z.string().regex(/^-A OUTPUT [^\n]+$/));

/** Those in a table, as iptables-save prints it. */
export const findDrainRules = (table: string): string[] => table.split("\n").filter((line) => line.includes(marker));

/**
 * The rules that keep a load balancer from connecting to web servers, now and after a boot. They are the first of the chain, as in the
 * declared firewall. All other rules stay as they are, so taking a web server out applies nothing that its plan did not name.
 */
export const drainRules = operation({
  name: "drain rules",
  state: z.strictObject({ running: Rules, saved: Rules }),
  key: () => "drain rules",
  read: () => sh`iptables-save -t filter && echo @saved && { cat ${savedPath} 2>/dev/null || true; }`,
  parse(output, wants) {
    const [running = "", saved = ""] = output.split("@saved\n");
    // A node without saved rules has no firewall to keep these in.
    return wants.map((want) => ({
      running: findDrainRules(running),
      saved: saved.includes("COMMIT") ? findDrainRules(saved) : want.saved,
    }));
  },
  apply: ({ running, saved }, _changes, have) => [
    // One transaction, so a web server that stays out gets no request in between.
    runScript(
      sh`iptables-restore --noflush`,
      [
        "*filter",
        ...(have?.running ?? []).map((rule) => rule.replace("-A", "-D")),
        ...running.toReversed().map((rule) => rule.replace("-A", "-I")),
        "COMMIT\n",
      ].join("\n"),
    ),
    runScript(
      sh`set -eu
umask 027
file=${savedPath}
[ -e "$file" ] || exit 0
rules=${saved.map((rule) => `${rule}\n`).join("")} awk -v marker=${marker} '/^[*]/ { table = $0 }
  table == "*filter" && /^(-A OUTPUT|COMMIT)/ && !done++ { printf "%s", ENVIRON["rules"] }
  !index($0, marker)' "$file" >"$file.new"
sync "$file.new"
mv "$file.new" "$file"`,
    ),
  ],
});
