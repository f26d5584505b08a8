// @module-tag ci
import { expect, it } from "vitest";
import { OpsError } from "#core/util/errors.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { Secret } from "#core/util/secret.ts";
import { drbdSecret, type DrbdSecret } from "#cluster/storage/ops/drbd-secret.ts";
import { databaseUser } from "#cluster/database/ops/mariadb.ts";
import { nssDatabase, qdeviceDatabase, qnetdDatabase, type NssDatabase } from "#cluster/pair/ops/nss.ts";
import { rootKeys } from "#cluster/machine/ops/user.ts";
import { builtStage, titles } from "../main/cluster-harness.ts";

const harness = await builtStage();
const names = ["lb1", "lb2", "web1", "web2", "db1", "db2", "nfs1", "nfs2", "admin1"];
const hostKey = "/etc/ssh/ssh_host_ed25519_key";
const signal = new AbortController().signal;

/** What opens something now, in plain text. */
async function secretsInUse(): Promise<Record<string, string>> {
  const vault = harness.vault();
  const { replicationPassword, databasePassword, monitorPassword, drbdSecret, ...rest } = await vault.secrets("demo");
  expect(rest.alsoValid).toBeUndefined();
  const logins = await Promise.all(names.map((name) => vault.loginKeys("demo", name)));
  const found = {
    ...{ replicationPassword, databasePassword, monitorPassword, drbdSecret },
    ...{ authority: rest.authority.key, qnetd: rest.qnetd.key, site: rest.site.key, web: rest.web.key },
    ...Object.fromEntries(Object.entries(rest.qdevice).map(([role, { key }]) => [`qdevice ${role}`, key])),
    ...Object.fromEntries(Object.entries(rest.corosyncKey).map(([role, key]) => [`Corosync ${role}`, key])),
    ...Object.fromEntries(Object.entries(rest.pacemakerKey).map(([role, key]) => [`Pacemaker ${role}`, key])),
    ...Object.fromEntries(logins.map(({ hostKeys }, at) => [`host key of ${names[at]}`, hostKeys.join()])),
    bot: logins.flatMap(({ keys }) => keys.map((key) => key.reveal())).join(),
  };
  return Object.fromEntries(
    Object.entries(found).map(([name, value]) => [name, value instanceof Secret ? value.reveal() : value]),
  );
}

/** A database and root's file accept what is in the vault, and nothing else. */
async function expectOnlyNewAccepted(): Promise<void> {
  const secrets = await harness.vault().secrets("demo");
  const { databasePassword: password, drbdSecret: secret } = secrets;
  const { publicKey } = await harness.vault().botKey("demo");
  const account = desiredItem(databaseUser, { user: "site", host: "10.10.0.%", password, grants: [] });
  const node = await harness.node("db2");
  const [user, , keys] = await node.check([account, ...rootKeys([publicKey])], { signal });
  expect(user).toMatchObject({ password, alsoValid: undefined });
  expect(keys).toMatchObject({ content: `${publicKey}\n` });
  for (const { authority } of await certificateDatabases()) expect(authority).toBe(secrets.authority.fingerprint);
  for (const name of ["nfs1", "nfs2"]) {
    const item = desiredItem(drbdSecret, { resource: "r0", secret });
    const [disk] = (await (await harness.node(name)).check([item], { signal })) as DrbdSecret[];
    expect(disk?.secret.reveal()).toBe(secret.reveal());
  }
}

/** Those of the quorum device (first) and of all its clients. */
async function certificateDatabases(): Promise<NssDatabase[]> {
  const secrets = await harness.vault().secrets("demo");
  const found = await Promise.all(
    ["admin1", "lb1", "lb2", "db1", "db2", "nfs1", "nfs2"].map(async (name) => {
      const want = name === "admin1" ? qnetdDatabase(secrets) : qdeviceDatabase(secrets, secrets.qdevice.lb);
      return (await harness.node(name)).check([desiredItem(nssDatabase, want)], { signal });
    }),
  );
  return found.flat() as NssDatabase[];
}

/** By the certificates of the quorum device and its clients: who signed them. */
const signers = new Map<string, string>();

/** Client and server of the quorum device must know each other's authority after every single change. */
async function findStrangers(): Promise<string[]> {
  const { alsoValid, ...current } = await harness.vault().secrets("demo");
  for (const { authority, qnetd, qdevice } of [current, ...(alsoValid === undefined ? [] : [alsoValid])])
    for (const { fingerprint } of [qnetd, ...Object.values(qdevice)]) signers.set(fingerprint, authority.fingerprint);
  const [server, ...clients] = await certificateDatabases();
  const trusts = (one: NssDatabase | undefined, other: NssDatabase | undefined) =>
    one?.authority.split("+").includes(signers.get(other?.certificate ?? "") ?? "none") === true;
  return clients.flatMap((client, at) => (trusts(server, client) && trusts(client, server) ? [] : [`client ${at}`]));
}

function expectAllNew(before: Record<string, string>, after: Record<string, string>): void {
  expect(Object.keys(after)).toHaveLength(names.length + 18);
  expect(Object.entries(after).filter(([name, value]) => value === before[name])).toEqual([]);
}

it("makes all anew while every page is complete, and shows no secret", async () => {
  const before = await secretsInUse();
  const strangers: string[] = [];
  harness.script().afterChange = async (_, changed) => {
    if (changed.some((what) => what.endsWith("/nssdb"))) strangers.push(...(await findStrangers()));
  };
  const end = await harness.type("/cluster rekey demo");
  expect(signers.size).toBe(8);
  expect(strangers).toEqual([]);
  const after = await secretsInUse();
  expect(end.result).toMatchObject({ ok: true, data: { proof: { truth: true, page: true } } });
  expect(harness.script().failed).toEqual([]);
  expectAllNew(before, after);
  await expectOnlyNewAccepted();
  const card = JSON.stringify([end.asked, end.card, end.result]);
  expect(card).toMatch(/Not rotated: [^.]*APP_KEY/);
  expect([...Object.values(before), ...Object.values(after)].filter((value) => card.includes(value))).toEqual([]);
  const { changes } = harness.script();
  // Corosync reads its key on both nodes of a pair at once.
  expect(changes.lastIndexOf("db2 /etc/corosync/authkey")).toBeLessThan(changes.indexOf("db1 /etc/pacemaker/authkey"));
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
}, 180_000);

it("goes on where it was when it is killed, in every phase", { tags: "full", timeout: 240_000 }, async () => {
  const before = await secretsInUse();
  const phases = [
    "db1 site@10.10.0.%",
    `web2 ${hostKey}`,
    "db1 /etc/corosync/authkey",
    "nfs2 r0",
    "web1 /etc/nonet/site.php",
  ];
  let killed = 0;
  const runId = await harness.start("/cluster rekey demo");
  let end = harness.finishRun(runId);
  for (const phase of [...phases, "db2 site@10.10.0.%"]) {
    const reached = Promise.withResolvers<void>();
    harness.script().afterChange = async ({ node }, changed) => {
      const isLast = killed === phases.length && (await harness.vault().exchange.phase("demo")) !== "none";
      if (isLast || !changed.some((what) => `${node} ${what}` === phase)) return;
      reached.resolve();
      await new Promise(() => undefined);
    };
    await Promise.race([reached.promise, end.then(({ result }) => Promise.reject(new Error(result.verdict)))]);
    await harness.close();
    killed += 1;
    harness.script().afterChange = () => Promise.resolve();
    await harness.reopen();
    end = harness.finishRun(runId);
  }
  expect((await end).result).toMatchObject({ ok: true, data: { proof: { truth: true, page: true } } });
  expect(harness.script().failed).toEqual([]);
  expectAllNew(before, await secretsInUse());
  await expectOnlyNewAccepted();
});

it("finishes an exchange that failed before it begins another", { tags: "full", timeout: 240_000 }, async () => {
  const before = await secretsInUse();
  const script = harness.script();
  script.afterChange = ({ node }, changed) =>
    node === "web2" && changed.includes("/etc/nonet/site.php")
      ? Promise.reject(new OpsError({ code: "unreachable", node, message: "It does not answer." }))
      : Promise.resolve();
  const failed = await harness.type("/cluster rekey demo");
  expect(failed.result).toMatchObject({ ok: false, verdict: expect.stringContaining("does not answer") as unknown });
  expect(await harness.vault().exchange.phase("demo")).toBe("replaced");
  const half = await harness.vault().secrets("demo");
  expect(half.alsoValid?.databasePassword.reveal()).toBe(before["databasePassword"]);
  script.afterChange = () => Promise.resolve();
  // Whatever else is done meanwhile leaves both valid.
  expect((await harness.type("/cluster build demo")).result.ok).toBe(true);
  const again = await harness.type("/cluster rekey demo");
  expect(again.result.ok).toBe(true);
  expect(titles(again).filter((title) => title === "Delete the old secrets")).toHaveLength(2);
  const after = await secretsInUse();
  expectAllNew(before, after);
  expect(after["databasePassword"]).not.toBe(half.databasePassword.reveal());
  expect(script.failed).toEqual([]);
});

it(
  "replaces a node that was broken into with another host key, then makes all secrets anew",
  { tags: "full", timeout: 240_000 },
  async () => {
    const before = await secretsInUse();
    let rebuilt: readonly string[] = [];
    harness.script().afterRebuild = async (node) => {
      rebuilt = (await harness.vault().loginKeys("demo", node)).hostKeys;
    };
    const end = await harness.type("/node replace demo web1 compromised");
    const plan = JSON.stringify(end.asked[0]);
    expect(plan).toContain("The node keeps its name and addresses.");
    expect(plan).toContain("The fencing token is only on admin1, and is not rotated.");
    expect(end.result).toMatchObject({ ok: true });
    // Whoever copied the old key cannot pass for the new machine while it gets its secrets.
    expect(rebuilt).toHaveLength(1);
    expect(rebuilt).not.toContain(before["host key of web1"]);
    expectAllNew(before, await secretsInUse());
    await expectOnlyNewAccepted();
    expect(harness.script().failed).toEqual([]);
  },
);

it("says before admin1 is replaced that its fencing token must be revoked first", async () => {
  const end = await harness.type("/node replace demo admin1 compromised", ["no"]);
  expect(JSON.stringify(end.asked[0])).toContain("revoke it at Linode first");
  expect(end.result.ok).toBe(false);
  expect(harness.script().changes).toEqual([]);
});

it("finds a key that somebody left in root's file", async () => {
  const own = (await harness.vault().botKey("demo")).publicKey;
  const left = { key: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAITWFs", comment: "mallory" };
  Object.assign(harness.script(), { factsByNode: { db1: { "root keys": [{ key: own, comment: "" }, left] } } });
  const { result } = await harness.type("/inspect node demo db1");
  expect(`${result.verdict} ${result.text}`).toContain("1 unknown SSH key can log in to db1 as root");
});
