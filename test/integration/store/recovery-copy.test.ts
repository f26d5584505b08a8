import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Secret } from "../../../src/core/util/secret.ts";
import { appendToChain, openAuditChain } from "../../../src/engine/journal/audit-chain.ts";
import { parseKey } from "../../../src/store/key.ts";
import { openRecoveryCopy, packRecoveryCopy } from "../../../src/store/recovery-copy.ts";
import { openState } from "../../../src/store/state.ts";
import { freshDir, key } from "../../harness/engine.ts";
import { onBothStores } from "../../harness/store/stores.ts";

const password = new Secret("correct horse battery staple");

onBothStores(({ location }) => {
  test("a bot starts from the copy, with its secrets and an unbroken audit log", async () => {
    const place = await location();
    const state = await openState(place, { NONET_KEY: key });
    const { privateKey } = await state.vault.botKey();
    const entry = { kind: "command", actor: "alice", cluster: null, data: { command: "/cluster list" } } as const;
    for (let count = 0; count < 3; count += 1)
      await state.store.transaction((sql) => appendToChain(sql, [entry], "2026-01-01T00:00:00.000Z"));
    // More than one batch, with numbers that are no integers.
    await state.store.transaction(async (sql) => {
      for (let at = 0; at < 1001; at += 1) await sql.run("insert into points values (1, 10, ?, 0.25, 1, 2, 3)", [at]);
    });
    const source = {
      store: state.store,
      key: parseKey(key, "the test"),
      stateDir: place.stateDir,
      at: "2026-12-22T04:15:30.000Z",
      files: new Map([
        ["nonet.yaml", Buffer.from("clusters: []\n")],
        ["secrets/shop.env", Buffer.from([0, 10, 255])],
      ]),
      check: () => Promise.resolve(),
    };
    const text = await packRecoveryCopy(source, password);
    expect(readdirSync(place.stateDir)).not.toContain("recovery-copy");
    await state.close();

    const copy = await openRecoveryCopy(text, password);
    expect({ ...copy, key: copy.key.reveal() }).toMatchObject({ at: source.at, key, files: source.files });
    const stateDir = freshDir();
    writeFileSync(join(stateDir, "nonet.db"), copy.store);
    const restored = await openState({ stateDir, databaseUrl: null }, { NONET_KEY: copy.key.reveal() });
    expect((await restored.vault.botKey()).privateKey.reveal()).toBe(privateKey.reveal());
    expect(await openAuditChain(restored.store).verify()).toMatchObject({ ok: true, head: { seq: 3 } });
    expect(await restored.store.get("select count(*) as count, sum(low) as low from points")).toEqual({
      count: 1001,
      low: 250.25,
    });
    await restored.close();

    const fails = { code: "recovery_copy_unreadable" };
    await expect(openRecoveryCopy(text, new Secret("another"))).rejects.toMatchObject(fails);
    await expect(openRecoveryCopy(text.slice(0, -1000), password)).rejects.toMatchObject(fails);
    await expect(openRecoveryCopy("", password)).rejects.toMatchObject(fails);
  });
});
