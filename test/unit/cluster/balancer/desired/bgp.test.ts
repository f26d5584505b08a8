import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { defaultRegions } from "#packages/lab/src/api/catalog.ts";
import { pacemakerConfig, pacemaker, waitForPacemakerLeader } from "#cluster/pair/ops/pacemaker.ts";
import { simulateNodeFailure } from "#cluster/pair/ops/facts/simulated-failover.ts";
import { routeServers } from "#cluster/balancer/desired/route-servers.ts";
import { aCluster, secrets } from "#test/harness/fixtures/cluster.ts";
import { present, putBelow, renderedFiles, validate } from "#test/harness/rendered-files.ts";
import { lbCib } from "#cluster/balancer/desired/resources.ts";

const folder = mkdtempSync(join(tmpdir(), "nonet-bgp-"));
const cluster = aCluster();
putBelow(folder, renderedFiles(cluster, "lb1"));
// Debian's package brings it.
writeFileSync(join(folder, "etc/frr/vtysh.conf"), "");
afterAll(() => rmSync(folder, { recursive: true }));

describe("the route servers", () => {
  const inRegion = (region: string, dataCentre?: number) => {
    const { blueprint } = aCluster({ regions: { cluster: region }, network: { dataCentre } });
    return routeServers(blueprint);
  };
  test("are four in each data centre, whose number is written in decimal", () => {
    const servers = [1, 2, 3, 4].map((last) => `2600:3c0f:18:34::${last}`);
    expect(inRegion("us-ord")).toEqual(servers);
  });
  test("of the blueprint go before those that are known", () => {
    expect(inRegion("us-ord", 99)[0]).toBe("2600:3c0f:99:34::1");
    expect(inRegion("xx-new", 99)[3]).toBe("2600:3c0f:99:34::4");
  });
  test("of an unknown data centre are an error that says what to do", () => {
    expect(() => inRegion("us-west")).toThrow("does not know Linode's ID for the data centre us-west");
    expect(() => inRegion("us-west")).toThrow(
      expect.objectContaining({ code: "unknown_data_centre", hint: expect.stringContaining("network.dataCentre") }),
    );
  });
  test("of the lab have the numbers that the policy knows", () => {
    for (const { id, dataCentre } of defaultRegions) expect(inRegion(id)).toEqual(inRegion("any", dataCentre));
  });
});

describe.runIf(present("vtysh"))("what FRR is told", { tags: "ci" }, () => {
  const check = () => validate("vtysh", ["-C", "--config_dir", join(folder, "etc/frr")]);
  test("is a configuration", () => {
    expect(check()).toBe("");
  });
  test("is refused when it is none", () => {
    const conf = join(folder, "etc/frr/frr.conf");
    const text = readFileSync(conf, "utf8");
    writeFileSync(conf, text.replace("ebgp-multihop 16", "ebgp-multihop far"));
    expect(check).toThrow("ebgp-multihop far");
    writeFileSync(conf, text);
  });
});

test.runIf(present("xmllint"))("the agent that counts sessions describes itself in XML", { tags: "ci" }, () => {
  const [, xml = ""] =
    /<<'END'\n([\s\S]*?)\nEND\n/.exec(
      readFileSync(join(folder, "usr/lib/ocf/resource.d/nonet/bgp_sessions"), "utf8"),
    ) ?? [];
  writeFileSync(join(folder, "agent.xml"), xml);
  validate("xmllint", ["--noout", join(folder, "agent.xml")]);
});

describe.runIf(present("crm_simulate"))("the public address", { tags: "ci" }, () => {
  const file = join(folder, "cib.xml");
  const nodes = ["-u", "lb1", "-u", "lb2"];
  const told = (name: string, sessions: number) =>
    validate("crm_attribute", ["-N", name, "-l", "reboot", "-n", "bgp-sessions", "-v", String(sessions)], {
      CIB_file: file,
    });
  /** Lets Pacemaker's scheduler go on; answers with the node that has the address then. */
  const settle = (): string => {
    const said = validate("crm_simulate", ["-x", file, "-S", "-q", "true", ...nodes, "-O", file]);
    return (
      /vip\s+\(ocf:nonet:floating_address\):\s+Started (\S+)/.exec(said.slice(said.indexOf("Revised")))?.[1] ??
      "nowhere"
    );
  };

  beforeAll(() => {
    const want = pacemakerConfig(lbCib(cluster, secrets.fencing));
    validate("sh", ["-c", `cibadmin --empty >"$CIB_file"`], { CIB_file: file });
    const xml = `<nodes><node id="1" uname="lb1"/><node id="2" uname="lb2"/></nodes>`;
    validate("cibadmin", ["--replace", "-o", "nodes", "--xml-text", xml], { CIB_file: file });
    const [action] = pacemaker.apply(want, [], undefined);
    if (action?.kind !== "run") throw new Error("expected a script");
    validate("sh", ["-c", action.script.replace(waitForPacemakerLeader, "")], { CIB_file: file });
    // Each of Pacemaker's tools takes a second on a busy machine.
  }, 120_000);

  test("goes where there are sessions, stays while there are some, and is not given up when there are none", () => {
    expect(settle()).toBe("lb1");
    told("lb1", 4);
    told("lb2", 4);
    expect(settle()).toBe("lb1");
    told("lb1", 1);
    expect(settle()).toBe("lb1");
    told("lb1", 0);
    expect(settle()).toBe("lb2");
    told("lb1", 4);
    expect(settle()).toBe("lb2");
    told("lb1", 0);
    told("lb2", 0);
    expect(settle()).toBe("lb2");
  });

  test("moves to the other node in the simulation of a failure", () => {
    const holder = settle();
    const fact = simulateNodeFailure(holder, true);
    const { before, after } = fact.parse(validate("sh", ["-c", fact.script], { CIB_file: file }));
    expect(before["vip"]).toEqual([{ node: holder, role: "Started" }]);
    expect(after["vip"]).toEqual([{ node: holder === "lb1" ? "lb2" : "lb1", role: "Started" }]);
  });
});
