import { expect, test } from "vitest";
import { aCluster, secrets, theNode } from "../../../../harness/fixtures/cluster.ts";
import { absent } from "../../../../../src/cluster/machine/ops/paths.ts";
import { predictChanges } from "../../../../../src/core/cluster/converge.ts";
import { desiredState } from "../../../../../src/roles/desired-state.ts";

const cluster = aCluster();
const stagesOf = (node: string) =>
  desiredState(cluster, theNode(cluster, node), secrets).flatMap(({ stages }) => stages);
const obsolete = ["assets", "file_cache", "shared_passes"].map((name) => `/etc/nginx/lua/${name}.lua`);

/** The plan for a node that is as wanted, except that it has these files too. */
function planWith(node: string, paths: readonly string[]): string[] {
  const items = stagesOf(node).flatMap((stage) => stage.items);
  const haves = items.map(({ operation, key, want }) =>
    operation === absent && paths.includes(key) ? { path: key, absent: false } : want,
  );
  return predictChanges(items, haves).map(({ item }) => item.key);
}

test("a build removes the Lua modules of an earlier release from a balancer, and then reloads nginx", () => {
  expect(planWith("lb1", [...obsolete, "/etc/nginx/lua/own.lua"])).toEqual([...obsolete, "nginx.service"]);
});

test("a balancer without them has an empty plan", () => {
  expect(planWith("lb1", [])).toEqual([]);
});

test("they go in the stage that writes nginx's configuration, so that a rollback restores both", () => {
  const keys = stagesOf("lb1")
    .map(({ items }) => items.map(({ key }) => key))
    .find((all) => all.includes("/etc/nginx/nginx.conf"));
  expect(keys).toEqual(expect.arrayContaining(obsolete));
});

test("nothing that a balancer gets still loads or installs them", () => {
  const items = stagesOf("lb1").flatMap((stage) => stage.items);
  const wanted = JSON.stringify(items.filter(({ operation }) => operation !== absent).map(({ want }) => want));
  expect(wanted).toMatch(/require\(\\"balancer\\"/);
  expect(wanted).not.toMatch(/(require\(\\"|\/lua\/)(assets|file_cache|shared_passes)\b/);
});

test("a web server keeps the modules that a leftover second nginx loads when it starts", () => {
  expect(planWith("web1", ["/etc/nginx/lua/php_queue.lua", "/etc/nginx/lua/storage.lua"])).toEqual([]);
});
