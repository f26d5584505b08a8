import { describe, expect, test } from "vitest";
import { pendingUpdates, type Fault } from "#test/harness/update/faults.ts";
import { OpsError } from "#core/util/errors.ts";
import { listBrokenPromises } from "./broken-promises.ts";
import { builtCluster, editCluster } from "./edits.ts";
import { editByHand, openStories, type Played, type SeenChange, type Story } from "./play-change.ts";

const playStory = openStories();
const build = "/cluster build demo";
const addBlog = "/site add demo blog blog.example.org";
const mariadbConf = "/etc/mysql/mariadb.conf.d/90-nonet.cnf";
const tuned = editByHand(["db1", "db2"], mariadbConf, (text) => `${text}tmp_table_size=64M\n`);

/** What the last command did. All of them must have kept their plans. */
async function play(story: Story): Promise<Played> {
  const played = await playStory(story);
  expect(played.flatMap(listBrokenPromises)).toEqual([]);
  return played.at(-1)!;
}

const nameChange = ({ node, key }: Pick<SeenChange, "node" | "key">) => `${node} ${key}`;
const listRestarts = ({ changes }: Played) => changes.filter(({ isRestart }) => isRestart).map(nameChange);
const listPlannedRestarts = ({ plan }: Played) =>
  (plan?.changes ?? []).filter(({ changes }) => changes.some(({ want }) => want === "restart")).map(nameChange);
const listInterruptions = ({ changes }: Played) =>
  changes.flatMap((one) => (one.operation === "placement" ? "failover" : one.isInterruption ? nameChange(one) : []));

test("a restart says first that a file was changed by hand, and edits of nonet.yaml do not count", async () => {
  const faults = [editByHand(["lb2"], "/etc/nginx/nginx.conf", (text) => `${text}oops;\n`)];
  const commands = ["/node reboot demo lb2", "/node reboot demo web1"];
  const [changed, untouched] = await playStory({ faults, cluster: editCluster(["network.dataCentre"]), commands });
  expect(changed?.plan?.warnings?.[0]).toMatch(
    /^lb2 may be in a different state after the restart, .* in \/etc\/nginx\/nginx\.conf/,
  );
  expect(untouched?.plan?.warnings).toEqual([]);
});

test("a web server that waits in nonet.yaml keeps nobody from a status or a failover", async () => {
  const commands = ["/cluster status demo", "/failover db demo"];
  const played = await playStory({ cluster: editCluster(["nodes.web.count"]), commands });
  expect(played.map(({ result }) => result.ok)).toEqual([true, true]);
});

test("a drill and a report show no gap of simulated nodes", async () => {
  const [drill, , report] = await playStory({
    commands: ["/cluster drill demo", "/failover db demo", "/cluster report demo 1h"],
  });
  expect(drill?.result.verdict).toContain("no gap was measured");
  expect(report?.result.text).toMatch(/\/failover db demo, (gap unknown|no check failed)/);
  expect(report?.result.text).not.toMatch(/gap \d/);
});

test("a plan for simulated nodes does not expect the minutes that real ones take", async () => {
  const { plan } = await play({ faults: [tuned], commands: [build] });
  expect(plan?.usualSeconds ?? 0).toBeLessThan(60);
});

describe("a build", () => {
  test("restarts the standby database, fails over, restarts the other one, and says so beforehand", async () => {
    const built = await play({ faults: [tuned], commands: [build] });
    expect(built.result.ok).toBe(true);
    expect(listInterruptions(built)).toEqual(["db2 mariadb.service", "failover", "db1 mariadb.service"]);
    expect(listPlannedRestarts(built)).toEqual(["db1 mariadb.service", "db2 mariadb.service"]);
    expect(built.plan).toMatchObject({ risk: "outage", impact: expect.stringMatching(/^db1 and db2 .* one failover/) });
    expect(built.result.data).toHaveProperty("outage");
    expect(built.result.text).toContain("Outage: not measured");
  });

  test("restarts nothing for a comment", async () => {
    const faults = [editByHand(["db1", "db2"], mariadbConf, (text) => `# Seen by Alice.\n${text}`)];
    const built = await play({ faults, commands: [build] });
    expect(built.changes.map(nameChange)).toContain(`db1 ${mariadbConf}`);
    expect(listRestarts(built)).toEqual([]);
    expect(built.plan).toMatchObject({ risk: "reversible", impact: "No outage expected." });
  });

  test("that was broken off still owes the restart, and the next one plans it", async () => {
    let isBroken = true;
    const beforeChange = ({ node, operation }: SeenChange) => {
      if (!isBroken || node !== "db1" || operation !== "placement") return;
      isBroken = false;
      throw new OpsError({ code: "unreachable", message: "The connection is gone." });
    };
    const [first, second] = await playStory({ faults: [tuned], commands: [build, build], beforeChange });
    expect([first?.result.ok, second?.result.ok]).toEqual([false, true]);
    expect(listInterruptions(first!)).toEqual(["db2 mariadb.service"]);
    expect(second?.plan?.changes.filter(({ operation }) => operation === "file")).toEqual([]);
    expect(listPlannedRestarts(second!)).toEqual(["db1 mariadb.service"]);
    expect(listInterruptions(second!)).toEqual(["failover", "db1 mariadb.service"]);
  });

  test.for([["network.vlan"], ["site.database.name"], ["regions.cluster", "regions.admin"]])(
    "refuses another %s, and names the key",
    async (keys) => {
      const [key] = keys;
      const built = await play({ cluster: editCluster(keys), commands: [build] });
      expect(built.result).toMatchObject({ ok: false, verdict: expect.stringContaining(`“${key}” of demo cannot`) });
      expect(built.changes).toEqual([]);
    },
  );

  test("restarts FRR on the standby balancer first", async () => {
    const built = await play({ cluster: editCluster(["network.dataCentre"]), commands: [build] });
    expect(listInterruptions(built)).toEqual(["lb2 frr.service", "failover", "lb1 frr.service"]);
  });

  test("does not put a file in place that its program refuses, and touches no second node", async () => {
    const beforeChange = ({ operation }: SeenChange) => {
      if (operation === "check of") throw new OpsError({ code: "action_failed", message: "unknown variable" });
    };
    const built = await play({ faults: [tuned], commands: [build], beforeChange });
    expect(built.result).toMatchObject({ ok: false, verdict: expect.stringContaining("unknown variable") });
    expect(built.changes.filter(({ operation, node }) => operation === "file" || node === "db1")).toEqual([]);
  });
});

describe("with edits that wait for a build", { tags: "ci" }, () => {
  const pending = {
    cluster: editCluster(["operators", "network.dataCentre"]),
    faults: [tuned, editByHand(["web1", "web2"], "/etc/sysctl.d/90-nonet.conf")],
  };
  const listForeignChanges = ({ changes }: Played) =>
    changes.filter(({ key, after }) => /frr|90-nonet\.c/.test(key) || JSON.stringify(after).includes("198.51.100.7"));

  test("/site change without options changes nothing", async () => {
    expect((await play({ ...pending, commands: [addBlog, "/site change demo blog"] })).changes).toEqual([]);
  });

  test.for([addBlog, "/site workers demo shop 7", "/node reboot demo web1", "/cluster upgrade demo"])(
    "%s leaves them alone",
    async (command) => {
      const played = await play({ ...pending, faults: [...pending.faults, pendingUpdates], commands: [command] });
      expect(played.result.ok).toBe(true);
      expect(listForeignChanges(played).map(nameChange)).toEqual([]);
    },
  );

  test("a plan names them, with the command that applies them", async () => {
    const { plan } = await play({ ...pending, commands: [addBlog] });
    expect(plan?.summary).toMatch(
      /Does not apply the edits to “network” and “operators” .*\/cluster build demo applies them/,
    );
  });

  test("a new web server gets what the others have", async () => {
    const scaled = await play({ ...pending, commands: ["/cluster scale demo web 3"] });
    expect(scaled.result.ok).toBe(true);
    expect(listForeignChanges(scaled).filter(({ node }) => node !== "web3")).toEqual([]);
    expect(JSON.stringify(scaled.changes)).not.toContain("198.51.100.7");
  });
});

test("a second and a third site restart nothing of the first", { tags: "ci" }, async () => {
  const played = await playStory({ commands: [addBlog, "/site add demo wiki wiki.example.org"] });
  expect(played.map(({ result }) => result.ok)).toEqual([true, true]);
  expect(played.flatMap(listRestarts).filter((name) => /pages|fpm/.test(name))).toEqual([]);
});

test("new secrets roll like any other change", { tags: "ci" }, async () => {
  const rekeyed = await play({ commands: ["/cluster rekey demo"] });
  expect(rekeyed.result.ok).toBe(true);
  expect(rekeyed.plan).toMatchObject({ risk: "outage", impact: expect.not.stringContaining("No outage expected") });
  const devices = listRestarts(rekeyed).filter((name) => /^db.*qdevice/.test(name));
  expect(devices.slice(0, 2)).toEqual(["db2 corosync-qdevice.service", "db1 corosync-qdevice.service"]);
});

describe("cards", () => {
  test("/cluster plan shows the lines of a file that differ", async () => {
    const faults = [editByHand(["lb1"], "/etc/nginx/nginx.conf", (text) => `${text}oops;\n`)];
    expect((await play({ faults, commands: ["/cluster plan demo"] })).card.diff.join("\n")).toMatch(/^- +oops;$/m);
  });

  test("/cluster plan lists only those lines, and once for nodes that have the same", async () => {
    const faults = [editByHand(["lb1", "lb2"], "/etc/nginx/nginx.conf", (text) => `${text}oops;\n`)];
    const { result } = await play({ faults, commands: ["/cluster plan demo"] });
    const [first, second] = result.table?.rows.filter(([, item]) => item?.endsWith("nginx.conf content")) ?? [];
    expect(first?.[2]).toBe("…\noops;\n");
    expect(second).toEqual(["lb2", first?.[1], "as on lb1", "as on lb1"]);
  });

  test("a plan names the package that is missing, and the machine that it boots", async () => {
    const fault: Fault = (machineOf) => {
      machineOf("web1").switchOff();
      const { states } = machineOf("web2");
      for (const [name, state] of states as Map<string, { packages: string[] }>)
        if (name.startsWith("apt packages/") && state.packages.includes("netfilter-persistent"))
          states.set(name, { ...state, packages: state.packages.filter((one) => one !== "netfilter-persistent") });
    };
    const { card } = await play({ faults: [fault], commands: ["/cluster plan demo"] });
    expect(card.text).toMatch(/install netfilter-persistent\b/i);
    expect(card.text).toMatch(/Boot web1/);
  });

  test("after scaling, /cluster plan says what stays, and which line to change", { tags: "ci" }, async () => {
    const { card } = await play({
      cluster: builtCluster,
      commands: ["/cluster scale demo web 4", "/cluster plan demo"],
    });
    expect(`${card.verdict} ${card.text}`).toMatch(/4 web servers.*nodes\.web\.count/s);
    expect(card.table).toBeNull();
  });
});
