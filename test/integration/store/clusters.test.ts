import { expect, test } from "vitest";
import { Blueprint } from "../../../src/core/cluster/cluster.ts";
import { HostedSite } from "../../../src/core/settings/hosted-site.ts";
import { monitorUser, replicationUser } from "../../../src/cluster/database/desired/db-accounts.ts";
import { newKeyPair } from "../../../src/store/login-keys.ts";
import { openState } from "../../../src/store/state.ts";
import { freshDir } from "../../harness/engine.ts";

const blueprint = (parts: object = {}) => Blueprint.parse({ name: "demo", operators: ["198.18.0.1/32"], ...parts });

test("only sealed host keys are trusted, whoever changes the inventory", async () => {
  const state = await openState({ stateDir: freshDir(), databaseUrl: null }, {});
  const { publicKey } = await state.vault.hostKey("demo", "db1");
  const forged = newKeyPair().publicKey;
  const machine = {
    linodeId: 1,
    label: "demo-db1",
    ipv4: { address: "198.18.0.9", gateway: "198.18.0.1", prefix: 24 },
  };
  const nodes = { db1: { ...machine, ipv6: null, hostKey: publicKey, os: "debian12" as const, sshPort: 322 as const } };
  await state.clusters.saveInventory({ cluster: blueprint().name, nodes, publicAddress: null });
  await state.store.run("update inventories set json = replace(json, ?, ?)", [publicKey, forged]);
  expect(String((await state.store.get("select json from inventories"))?.["json"])).toContain(forged);
  expect((await state.clusters.inventory("demo"))?.nodes["db1"]?.hostKey).toBe(publicKey);
  await state.store.run("delete from secrets where cluster = 'demo'");
  expect((await state.clusters.inventory("demo"))?.nodes["db1"]?.hostKey).toBe("");
  await state.close();
});

test("a new cluster gets no name that belongs to MariaDB or Nonet, and one from before keeps it", async () => {
  const state = await openState({ stateDir: freshDir(), databaseUrl: null }, {});
  const { clusters } = state;
  const named = (database: object, more: object = {}) => blueprint({ site: { database }, ...more });
  for (const name of ["mysql", "sys", "information_schema", "performance_schema"])
    await expect(clusters.configure(named({ name }))).rejects.toMatchObject({ code: "bad_config" });
  for (const user of ["root", "mysql", replicationUser, monitorUser])
    await expect(clusters.configure(named({ user }))).rejects.toThrow("`site.database.user`");
  expect(await clusters.list()).toEqual([]);
  // As an older version saved it.
  const json = JSON.stringify(named({ name: "mysql" }));
  await state.store.run("insert into blueprints values (?, ?, ?, ?)", ["demo", 1, json, "2026-01-01"]);
  expect(await clusters.configure(named({ name: "mysql" }, { storageMb: 512 }))).toBe(2);
  await expect(clusters.configure(named({ name: "sys" }))).rejects.toThrow("sys is a MariaDB system database");
  expect(await clusters.configure(named({ name: "shop" }))).toBe(3);
  await expect(clusters.configure(named({ name: "mysql" }))).rejects.toThrow("`site.database.name`");
  await state.close();
});

test("a site and the single one never share an account, unless they did before", async () => {
  const state = await openState({ stateDir: freshDir(), databaseUrl: null }, {});
  const { clusters } = state;
  const site = (name: string) => ({ name, domains: [`${name}.example.org`] });
  const named = (...sites: string[]) =>
    blueprint({ site: { database: { user: "site_shop" } }, sites: sites.map((name) => site(name)) });
  const refused = { code: "bad_config", message: expect.stringContaining("site_shop belongs to the site shop") };
  await expect(clusters.configure(named("shop"))).rejects.toMatchObject(refused);
  await clusters.configure(named("blog"));
  await expect(clusters.configure(named("blog", "shop"))).rejects.toMatchObject(refused);
  await expect(clusters.addSite("demo", HostedSite.parse(site("shop")))).rejects.toMatchObject(refused);
  // As an older version saved it, with the site that somebody added in chat.
  const json = JSON.stringify(named("blog", "shop"));
  await state.store.run("update blueprints set json = ?", [json]);
  await clusters.configure(named("blog"));
  expect((await clusters.blueprint("demo"))?.sites.map(({ name }) => name)).toEqual(["blog", "shop"]);
  await state.close();
});

test("a stored cluster keeps a setting that is refused, and gets no further one", async () => {
  const state = await openState({ stateDir: freshDir(), databaseUrl: null }, {});
  const { clusters } = state;
  const old = { mariadb: { plugin_innodb_doublewrite: false }, rootKeys: ["ssh-ed25519 AAAAC3Nz alice"] };
  await expect(clusters.configure(blueprint(old))).rejects.toMatchObject({ code: "bad_config" });
  const json = JSON.stringify({ ...blueprint(), ...old });
  await state.store.run("insert into blueprints values (?, ?, ?, ?)", ["demo", 1, json, "2026-01-01"]);
  await clusters.configure(blueprint({ ...old, storageMb: 512 }));
  expect(await clusters.blueprint("demo")).toMatchObject({ ...old, storageMb: 512 });
  const more = blueprint({ ...old, nginx: { lb: { limit_req_dry_run: true } } });
  await expect(clusters.configure(more)).rejects.toThrow("nginx.lb.limit_req_dry_run");
  await state.close();
});
