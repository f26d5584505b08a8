// @module-tag full
import { expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { builtStage, titles } from "../main/cluster-harness.ts";

const harness = await builtStage();
const read = () => harness.vault().backups.read("demo");
const question = ({ asked: [card] }: Awaited<ReturnType<typeof harness.type>>) => card?.question?.text ?? "";
const withKey = (blueprint: Blueprint) => Blueprint.parse({ ...blueprint, backup: true });

test("backups are switched on and off, and keep their buckets and the recovery sheet", async () => {
  const on = await harness.type("/backup enable demo us-ord compliance");
  expect(question(on)).toMatch(/new buckets in us-ord\..* For 35 days nobody can delete them/);
  expect(question(on)).toContain("$5 a month for the whole account, including 250 GB");
  expect(on.result).toMatchObject({ ok: true, verdict: "Backups of demo are on" });
  expect(on.card.nextStep).toContain("nonet recovery-sheet demo");
  expect(on.result.text).not.toContain("can delete the backups");
  const first = await read();
  expect(first).toMatchObject({ region: "us-ord", lock: "COMPLIANCE" });
  expect((await harness.type("/cluster build demo")).result.verdict).toContain("No changes");
  expect((await harness.type("/backup enable demo us-east")).result.verdict).toContain("has its backups in us-ord");
  const off = await harness.type("/backup disable demo");
  expect(off.result.text).toContain(first?.buckets.files.bucket);
  expect(off.result.text).toContain("are kept and still cost $5 a month");
  expect(await read()).toBeNull();
  await harness.type("/backup enable demo");
  const again = await read();
  expect(again?.buckets.files.bucket).toBe(first?.buckets.files.bucket);
  expect(again?.buckets.files.accessKey).not.toBe(first?.buckets.files.accessKey);
  expect(again?.sheetPassword.reveal()).toBe(first?.sheetPassword.reveal());
  await harness.type("/backup disable demo");
  await harness.vault().backups.save("demo", null);
});

test("a build switches backups on that nonet.yaml wants, and only then", async () => {
  await harness.close();
  await harness.reopen(withKey);
  const built = await harness.type("/cluster build demo");
  expect(built.asked[0]?.question?.explanation?.at(-1)).toContain("Backs up the databases and files");
  expect(built.result.text).toContain("The first backups have started");
  // Away from the cluster.
  expect(await read()).toMatchObject({ region: "us-east", lock: "GOVERNANCE" });
  const again = await harness.type("/cluster build demo");
  expect(again.result.verdict).toContain("No changes");
  expect(titles(again)).not.toContain("Create the backup buckets");
  expect((await harness.type("/backup disable demo")).result.verdict).toContain("is set in nonet.yaml");
});

test("a rekey renews the keys of the backups, and leaves the recovery sheet valid", async () => {
  const first = await read();
  expect((await harness.type("/cluster rekey demo")).result.ok).toBe(true);
  const renewed = await read();
  expect(renewed?.buckets.databases.bucket).toBe(first?.buckets.databases.bucket);
  expect(renewed?.buckets.databases.accessKey).not.toBe(first?.buckets.databases.accessKey);
  expect(renewed?.nodePassword.reveal()).not.toBe(first?.nodePassword.reveal());
  expect(renewed?.sheetPassword.reveal()).toBe(first?.sheetPassword.reveal());
  expect(await harness.send("GET", "/object-storage/keys")).toMatchObject({ results: 3 });
});

test("a destroy names the buckets that it keeps, also after backups were switched off", async () => {
  await harness.close();
  await harness.reopen();
  expect((await harness.type("/backup disable demo")).result.ok).toBe(true);
  const { verdict } = (await harness.type("/cluster destroy demo")).result;
  expect(verdict).toContain("demo is deleted. No machine is left. Its backups are kept and still cost money.");
  expect(verdict).toContain("Billing ends only when you cancel Object Storage");
});
