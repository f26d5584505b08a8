import { describe, expect, it } from "vitest";
import {
  Blueprint,
  defaultSystem,
  InventoryNode,
  joinInventory,
  plannedNodes,
  privateFloating,
  systemFor,
} from "#core/cluster/cluster.ts";
import type { OperatingSystem } from "#core/cluster/cluster.ts";

const minimal = { name: "demo", operators: ["198.18.254.2/32"] };
const parse = (change: object = {}) => Blueprint.safeParse({ ...minimal, ...change });

describe("Blueprint", () => {
  it("defines nine nodes from a name and the operators' networks", () => {
    const nodes = plannedNodes(Blueprint.parse(minimal));
    expect(nodes.map(({ name }) => name).join(" ")).toBe("lb1 lb2 web1 web2 db1 db2 nfs1 nfs2 admin1");
  });
  it.each([
    ["a web tier below two", { nodes: { web: { count: 1 } } }, "at least two web servers"],
    ["three databases", { nodes: { db: { count: 3 } } }, "this role is a pair"],
    ["a name that is no host name", { name: "Prod_1" }, "a cluster name is"],
    ["a public VLAN", { network: { vlan: "8.8.8" } }, "vlan looks like"],
    ["an unknown key", { colour: "blue" }, "Unrecognized key"],
    ["nobody who may enter", { operators: [] }, "at least the bot's own address"],
    ["a document root that leaves the export", { site: { documentRoot: "../etc" } }, "documentRoot"],
  ])("rejects %s", (_what, change, problem) => {
    expect(parse(change).error?.message).toContain(problem);
  });
});

it("nodes and floating addresses have distinct VLAN addresses", () => {
  const blueprint = Blueprint.parse({ ...minimal, nodes: { web: { count: 20 } } });
  const own = plannedNodes(blueprint).flatMap(({ privateIp }) => privateIp ?? []);
  const all = [...own, privateFloating(blueprint, "db").address, privateFloating(blueprint, "nfs").address];
  expect(new Set(all).size).toBe(all.length);
  expect(all.every((address) => Number(address.split(".")[3]) < 255)).toBe(true);
});

it("joins no inventory in which a node is missing", () => {
  const blueprint = Blueprint.parse(minimal);
  expect(joinInventory(blueprint, { cluster: blueprint.name, nodes: {}, publicAddress: null })).toBeUndefined();
});

describe("the operating system of a machine", () => {
  const stored = {
    linodeId: 1,
    label: "demo-x1",
    ipv4: { address: "198.18.0.2", gateway: "198.18.0.1", prefix: 24 },
    ipv6: null,
    hostKey: "ssh-ed25519 AAAA",
    sshPort: 322,
  };
  const inventory = (systems: Record<string, OperatingSystem>) => {
    const nodes = Object.entries(systems).map(([name, os]) => [name, InventoryNode.parse({ ...stored, os })]);
    return { cluster: Blueprint.parse(minimal).name, nodes: Object.fromEntries(nodes), publicAddress: null };
  };

  it("is Debian 12 where the inventory is older than the choice", () => {
    expect(InventoryNode.parse(stored).os).toBe("debian12");
  });
  it.each([
    ["the default in a new cluster", undefined, {}, "web1", defaultSystem],
    ["the blueprint's in a new cluster", "debian13", {}, "web1", "debian13"],
    ["that of the cluster, if the blueprint names none", undefined, { web1: "debian12" }, "web2", "debian12"],
    ["that of the cluster, whatever the blueprint says", "debian13", { web1: "debian12" }, "db1", "debian12"],
    ["its own from before", undefined, { db1: "debian12", db2: "debian13" }, "db1", "debian12"],
    ["that of its peer", undefined, { db1: "debian12", web1: "debian13" }, "db2", "debian12"],
    ["the newest of its role", undefined, { web1: "debian12", web2: "debian13" }, "web3", "debian13"],
  ] as const)("is %s", (_what, os, known, name, expected) => {
    const blueprint = Blueprint.parse({ ...minimal, os, nodes: { web: { count: 3 } } });
    const node = plannedNodes(blueprint).find((plan) => plan.name === name);
    expect(node && systemFor(blueprint, inventory(known), node)).toBe(expected);
  });
});
