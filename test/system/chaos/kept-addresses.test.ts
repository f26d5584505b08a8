// @module-tag full
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterAll, expect, test } from "vitest";
import { compareIpv4 } from "../../../packages/lab/src/api/network.ts";
import { Variation } from "../../../packages/lab/src/api/variation/variation.ts";
import { Inventory } from "../../../src/core/cluster/cluster.ts";
import { inMemory } from "../../harness/test-run/memory-folder.ts";
import { checkOut, hasCommit, loadVersion } from "../../harness/update/old-version.ts";
import { createSite, openSite, type SavedSite } from "../../harness/update/site.ts";

const release = "bd120ba0";
const folder = mkdtempSync(join(inMemory, "nonet-addresses-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** The addresses of the cluster as the store has them, and those that the account pays for. */
function readAddresses(site: SavedSite) {
  using store = new DatabaseSync(join(site.folder, "store/nonet.db"), { readOnly: true });
  const row = store.prepare("select json from inventories").get();
  const { nodes, publicAddress } = Inventory.parse(JSON.parse(String(row?.["json"])));
  const account = JSON.parse(readFileSync(join(site.folder, "account/api.json"), "utf8")) as { addresses: unknown };
  const own = Object.fromEntries(Object.entries(nodes).map(([name, { ipv4 }]) => [name, ipv4.address]));
  return { own, floating: publicAddress?.address ?? "", bought: account.addresses };
}

test.skipIf(!hasCommit(release)).each([
  { seed: 1, place: "above" },
  { seed: 2, place: "below" },
])(
  `a cluster that ${release} built keeps its addresses, with the floating one $place lb1's`,
  async ({ seed, place }) => {
    const source = join(folder, place);
    checkOut(release, source);
    const site = createSite(folder);
    const old = await openSite(await loadVersion(source), site, {}, { variation: new Variation(seed, ["numbers"]) });
    expect((await old.type("/cluster build demo")).result.ok).toBe(true);
    await old.close();
    const before = readAddresses(site);
    expect(compareIpv4(before.floating, before.own["lb1"] ?? "") > 0 ? "above" : "below").toBe(place);

    const today = await openSite(await loadVersion(), site, {});
    for (const command of ["/cluster build demo", "/node replace demo lb1", "/cluster build demo"]) {
      expect((await today.type(command)).result, command).toMatchObject({ ok: true });
    }
    await today.close();
    expect(readAddresses(site)).toEqual(before);
  },
);
