import { expect, test } from "vitest";
import { typeLine } from "#test/harness/bot/typed-commands.ts";

test.each([
  ["/node drain web2 1h new disk", "/node drain prod web2 1h new disk"],
  ["/db connections", "/db sessions prod"],
  ["/db status", "/inspect replication prod no"],
  ["/node list", "/cluster status prod"],
  ["/db kill 1234", "/db kill prod 1234"],
  ["/service restart nginx web1", "/service restart prod nginx web1"],
  ["/cluster disk", "/inspect disk prod"],
  ["/cluster upgrade tonight", "/cluster upgrade prod"],
  ["/cluster upgrade at 02:00", "/cluster upgrade prod"],
  ["/nonet version", "/version"],
])("%s runs %s", async (typed, right) => {
  expect((await typeLine(typed)).runs).toBe(right);
});

test.each([
  ["/node drain web2", ["/help node drain"]],
  ["/firewall block 203.0.113.7", ["/help firewall block"]],
  ["/firewall deny from 203.0.113.45", ["/help firewall block"]],
  ["/firewall open 8080", ["/help firewall open"]],
  ["/node uncordon web2", ["/node rejoin prod web2"]],
  ["/systemctl restart mariadb db2", ["/service restart prod mariadb db2"]],
  ["/node reboot wbe1 tonight", ['/node reboot prod web1 at="tonight"']],
])("%s offers only %j", async (typed, buttons) => {
  expect(await typeLine(typed)).toMatchObject({ runs: null, buttons });
});

test.each([
  ["/ssh add-key", "“rootKeys” in nonet.yaml"],
  ["/cluster install htop", "“packages” in nonet.yaml"],
  ["/db set global max_allowed_packet=1G", "“mariadb” or “nginx” in nonet.yaml"],
  ["/node exec web1 -- uptime", "Nonet runs no shell commands"],
  ['/db query shop "SELECT 1"', "runs a statement in a site's database"],
  ["/service stop cron on web1", "Nonet does not stop services"],
  ["/firewall ban 192.0.2.0/24 permanently", "last 90 days at most"],
  ["/nonet undo", "no general undo"],
  ["/cluster undo", "no general undo"],
  ["/site cache clear prod shop", "cannot clear the page cache"],
])("%s is told: %s", async (typed, answer) => {
  expect(await typeLine(typed)).toMatchObject({ runs: null, answer: expect.stringContaining(answer) });
});
