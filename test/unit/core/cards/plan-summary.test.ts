import { expect, it } from "vitest";
import { formatPlan, formatPlanDiff } from "#core/cards/plan-lines.ts";
import { summarizePlan } from "#core/cards/plan-summary.ts";
import { planHash, type Plan, type PlannedChange } from "#core/run/plan.ts";
import { testPlan } from "#test/harness/engine.ts";

const planOf = (...changes: PlannedChange[]): Plan => ({ ...testPlan("reversible", "demo"), creates: [], changes });

/** `what` is node, operation, key and field, divided by bars. */
function change(what: string, have: string | null, want: string): PlannedChange {
  const [node = "", operation = "", key = "", field = ""] = what.split("|");
  return { node, operation, key, changes: [{ field, have, want }] };
}

it.each([
  [change("web1|site|blog|beside it", null, "a copy"), "Create a staging copy of blog"],
  [change("lb1|gate|blog|paused", null, "no"), "Turn off the maintenance page of blog"],
  [change("web2|machine|web2|boot", "00000000-0000-4000-8000-000000000000", "a new boot"), "Reboot web2"],
  [change("db2|placement|db_writer|runs on", "db1", "db2"), "Fail over the database from db1 to db2"],
  [change("db2|machine|db2|plan", "g6-standard-1", "g6-standard-4"), "db2: Linode plan g6-standard-1 → g6-standard-4"],
])("says %j in the words of an operator", (planned, line) => {
  expect(summarizePlan(planOf(planned))).toEqual({ lines: [line], left: 0, minor: [] });
  expect(formatPlanDiff(planOf(planned))).toEqual([]);
  expect(formatPlan(planOf(planned))).toEqual([`~ ${line}`]);
});

it("shows the lines that change by node and file, equal nodes together and firewalls first", () => {
  const rule = "-A INPUT -s 10.10.0.43/32 -j ACCEPT";
  const plan = planOf(
    ...["lb1", "lb2"].map((node) =>
      change(`${node}|file|/etc/nginx/nginx.conf|content`, "a\ntries 2;\n", "a\ntries 3;\n"),
    ),
    ...["db1", "db2"].map((node) => ({
      ...change(`${node}|firewall|iptables|rules ipv4`, null, rule),
      effects: ["opens MariaDB to web3"],
    })),
    change("web1|file|/etc/hosts|content", "10.10.0.44 web4", "gone"),
    change("web1|widget|blue|size", "1", "2"),
  );
  expect(summarizePlan(plan).lines).toEqual([
    "db1, db2: opens MariaDB to web3",
    "4 configuration changes on 3 nodes; see the diff",
  ]);
  expect(summarizePlan(plan).minor).toEqual([
    "lb1, lb2: update /etc/nginx/nginx.conf",
    "web1: update /etc/hosts",
    "web1: change widget blue",
  ]);
  expect(formatPlanDiff(plan)).toEqual([
    "  # db1, db2: iptables, IPv4",
    `+ ${rule}`,
    "  # lb1, lb2: /etc/nginx/nginx.conf",
    "- tries 2;",
    "+ tries 3;",
    "  # web1: /etc/hosts",
    "- 10.10.0.44 web4",
    "  # web1: widget blue",
    "~ size: 1 → 2",
  ]);
});

it("counts routine changes where they do not fit, but never an action", () => {
  const files = Array.from({ length: 20 }, (_, at) => change(`web${at}|file|/etc/${at}|mode`, "0600", "0644"));
  const { lines, left } = summarizePlan(planOf(...files, change("db1|machine|db1|disks", "1", "new disks")));
  expect(left).toBe(0);
  expect(lines).toEqual([
    "Erase the disks of db1 and reinstall it",
    "20 configuration changes on 20 nodes; see the diff",
  ]);
});

it("names settings where a plan is about nothing else, and always what takes a service away", () => {
  const settings = [
    change("db1|file|/etc/my.cnf|content", "a", "b"),
    change("lb1|systemd unit|nginx|configuration", "old", "reload"),
  ];
  const restart = {
    ...change("db1|systemd unit|mariadb|configuration", "old", "restart"),
    disruption: "outage",
  } as const;
  expect(summarizePlan(planOf(...settings, restart)).lines).toEqual([
    "db1: restart mariadb",
    "lb1: reload nginx",
    "db1: update /etc/my.cnf",
  ]);
  const others = [
    change("web2|machine|web2|boot", "1", "2"),
    change("web1|systemd unit|cron|state", "running", "stopped"),
  ];
  expect(summarizePlan(planOf(...settings, restart, ...others)).lines).toEqual([
    "Reboot web2",
    "db1: restart mariadb",
    "web1: stop cron",
    "2 configuration changes on lb1 and db1; see the diff",
  ]);
});

it("explanations are no part of what is approved, so an approval outlasts an update", () => {
  const rules = change("db1|firewall|iptables|rules ipv4", null, "-A INPUT -j DROP");
  const explained = {
    ...planOf({ ...rules, effects: ["closes all"] }),
    impact: "None",
    cost: "no change",
    warnings: ["A."],
    explanation: ["B."],
  };
  expect(planHash(explained)).toBe(planHash(planOf(rules)));
  expect(planHash(planOf(change("db1|firewall|iptables|rules ipv4", null, "other")))).not.toBe(planHash(planOf(rules)));
});

it("leaves to the thread what the summary says already", () => {
  const plan = planOf(change("db1|exchange|db1|SSH keys", "old", "new"));
  expect(summarizePlan(plan)).toEqual({ lines: [], left: 0, minor: ["db1: rotate SSH keys"] });
});
