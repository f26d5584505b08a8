import { expect, test } from "vitest";
import { builtStage } from "../main/cluster-harness.ts";

const stage = await builtStage();

test("a service restarts on the named node only, which is drained meanwhile", async () => {
  const { result, card } = await stage.type("/service restart nginx web1");
  expect(result.verdict).toContain("nginx was restarted on web1, and is running.");
  expect(
    stage.script().changes.filter((change) => change.endsWith("nginx.service") && change.startsWith("web")),
  ).toEqual(["web1 nginx.service"]);
  expect(card.checklist.map(({ title }) => title)).toContain("Take web1 out of service");
  expect(stage.script().failed).toEqual([]);
});

test("MariaDB restarts on the standby first, and needs a second person", async () => {
  const { result, runId } = await stage.type("/service restart demo mysql");
  expect(result.ok).toBe(true);
  expect(await stage.readRisk(runId)).toBe("outage");
  const restarts = stage.script().changes.filter((change) => change.endsWith("mariadb.service"));
  expect([...new Set(restarts)]).toEqual(["db2 mariadb.service", "db1 mariadb.service"]);
  expect((await stage.type("/cluster status demo")).result.ok).toBe(true);
});

test.each([
  ["/service restart demo ngnix", "nginx"],
  ["/service restart demo mariadb web1", "cannot restart a service named mariadb on web1"],
  ["/service restart demo nfs-server", "/failover nfs demo"],
  ["/service restart demo nginx;reboot", "a service has a name like nginx"],
])("%s is answered privately", async (line, cause) => {
  expect(await stage.refuse(line)).toContain(cause);
});
