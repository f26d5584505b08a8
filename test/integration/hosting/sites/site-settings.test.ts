// @module-tag ci
import { createHmac } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { consoleCaller } from "#core/command/caller.ts";
import { machineOwner } from "#config/state-dir.ts";
import { openState } from "#store/state.ts";
import { openBotOnSimulatedNodes, type SimulatedBot } from "#test/harness/bot/simulated-bot.ts";
import { Secret } from "#core/util/secret.ts";

const folder = mkdtempSync(join(tmpdir(), "nonet-push-"));
const git = "https://git.example.org/shop.git";
const owner = consoleCaller(machineOwner);
const shop = { cluster: "demo", site: "shop" };
let simulated: SimulatedBot;

const sites = [
  { name: "shop", domains: ["shop.example.org"], source: { git } },
  { name: "blog", domains: ["blog.example.org"], source: { git }, settings: "blog.env" },
  { name: "files", domains: ["files.example.org"] },
  { name: "wiki", domains: ["wiki.example.org"], source: { git, ref: "htaccess" }, editable: true },
];
const openBot = () => openBotOnSimulatedNodes(folder, { sites }, { http: { host: "127.0.0.1", port: 0 } });

beforeAll(async () => {
  simulated = await openBot();
  await simulated.type("/cluster build demo");
});
afterAll(() => rmSync(folder, { recursive: true }));

describe("a push", () => {
  const commit = (start: string) => start.padEnd(40, "0");
  const secretOf = async (site: string) => (await simulated.bot.api.getSite({ ...shop, site }, owner)).push;

  /** What a repository is answered, with the secret of a site. */
  async function push(
    body: object | string,
    {
      site = "shop",
      as = site,
      signedIn = "x-hub-signature-256",
      headers = {},
    }: { site?: string; as?: string; signedIn?: string; headers?: object } = {},
  ) {
    const { secret } = await secretOf(as);
    const text = typeof body === "string" ? body : JSON.stringify(body);
    const signature = `sha256=${createHmac("sha256", secret).update(text).digest("hex")}`;
    const response = await fetch(`${simulated.bot.httpUrl}/push/demo/${site}`, {
      method: "POST",
      body: text,
      headers: { [signedIn]: signature, "content-type": "application/json", ...headers },
    });
    return { status: response.status, text: await response.text() };
  }
  const ended = async () =>
    (await simulated.bot.api.getOverview(owner)).ended.filter(
      ({ playbook, result }) => playbook === "site push" && result !== null,
    );

  test("to the branch of a site deploys it, with nothing to approve", async () => {
    const answer = await push({ ref: "refs/heads/main", after: commit("abc1234") });
    expect(answer).toMatchObject({ status: 202, text: expect.stringContaining("deploys shop") });
    await expect.poll(async () => (await ended()).length).toBe(1);
    expect((await ended())[0]?.result).toMatchObject({ ok: true, verdict: expect.stringContaining("serve release") });
    // Visitors have that commit now, so a later word of the same push changes nothing.
    await push({ ref: "refs/heads/main", after: commit("5104a7e") });
    await expect.poll(async () => (await ended()).length).toBe(2);
    expect((await ended())[0]?.result?.verdict).toBe("Commit 5104a7e of shop is already deployed");
  });

  test("whose .htaccess needs Apache waits for a person, and then gets it", async () => {
    const { text } = await push({ ref: "refs/heads/htaccess", after: commit("abc1234") }, { site: "wiki" });
    const [, runId = ""] = /^Run (\S+)/.exec(text) ?? [];
    const readRun = () => simulated.bot.api.getRun(runId, owner);
    await expect.poll(async () => (await readRun()).state).toBe("waiting");
    expect((await readRun()).approval).toMatchObject({ risk: "outage", question: { title: "Approve Apache" } });
    await simulated.bot.api.answer(runId, owner, "yes");
    await expect.poll(async () => (await readRun()).result?.text).toContain("wiki now uses Apache");
    expect((await simulated.type("/cluster plan demo")).verdict).toContain("No changes");
  });

  test("is understood as GitHub sends it in a form, and as GitLab proves itself", async () => {
    const other = { ref: "refs/heads/dev", after: commit("abc") };
    const form = new URLSearchParams({ payload: JSON.stringify(other) }).toString();
    const changesNothing = {
      status: 200,
      text: "shop is deployed from main, so a push to refs/heads/dev changes nothing.\n",
    };
    expect(await push(form, { headers: { "content-type": "application/x-www-form-urlencoded" } })).toEqual(
      changesNothing,
    );
    // Gitea and Forgejo sign the JSON in it.
    const signature = createHmac("sha256", (await secretOf("shop")).secret)
      .update(JSON.stringify(other))
      .digest("hex");
    const asForm = {
      "content-type": "application/x-www-form-urlencoded",
      "x-hub-signature-256": `sha256=${signature}`,
    };
    expect(await push(form, { headers: asForm })).toEqual(changesNothing);
    const headers = { "x-hub-signature-256": "", "x-gitlab-token": (await secretOf("shop")).secret };
    expect(await push(other, { headers })).toEqual(changesNothing);
    expect(await push(other, { signedIn: "x-gogs-signature" })).toEqual(changesNothing);
    expect(await push({ zen: "Keep it logically awesome." })).toMatchObject({ status: 200 });
    expect((await push({ ref: "refs/heads/main", after: "0".repeat(40) })).text).toContain("was deleted");
    expect((await push({ ref: "refs/heads/main", after: commit("a") }, { site: "files" })).text).toContain(
      "no repository",
    );
  });

  test("is understood as Bitbucket tells it, of several branches at once", async () => {
    const target = { hash: commit("5104a7e") };
    const branch = (name: string) => ({ new: { type: "branch", name, target } });
    const tell = (...changes: object[]) => push({ push: { changes } }, { signedIn: "x-hub-signature" });
    expect((await tell({ new: null }, branch("dev"))).text).toContain("a push to refs/heads/dev changes nothing");
    expect(await tell(branch("dev"), branch("main"))).toMatchObject({ status: 202 });
  });

  test("without the secret of that site is refused, in the same words as for a site that does not exist", async () => {
    const main = { ref: "refs/heads/main", after: commit("abc") };
    const refused = { status: 401, text: "The secret of this webhook does not match any site here.\n" };
    expect(await push(main, { as: "blog" })).toEqual(refused);
    expect(await push(main, { site: "none", as: "shop" })).toEqual(refused);
    expect(await push(main, { headers: { "x-hub-signature-256": "sha256=" } })).toEqual(refused);
    expect(await push(main, { headers: { "x-gitlab-token": "guess" } })).toEqual(refused);
    expect(await push("x".repeat(6_000_000))).toMatchObject({ status: 413 });
  });

  test("that was deployed once changes nothing when somebody repeats it, in whatever form", async () => {
    const main = { ref: "refs/heads/main", after: commit("01dc0de") };
    expect(await push(main)).toMatchObject({ status: 202 });
    await expect.poll(async () => (await ended())[0]?.input).toMatchObject({ commit: main.after });
    const before = (await simulated.bot.api.getOverview(owner)).ended.length;
    const repeated = { status: 409, text: expect.stringContaining("run /site deploy demo shop") };
    expect(await push(main)).toEqual(repeated);
    const { secret } = await secretOf("shop");
    const signature = createHmac("sha256", secret).update(JSON.stringify(main)).digest("hex");
    const headers = { "content-type": "application/x-www-form-urlencoded", "x-hub-signature-256": signature };
    expect(await push(new URLSearchParams({ payload: JSON.stringify(main) }).toString(), { headers })).toEqual(
      repeated,
    );
    const overview = await simulated.bot.api.getOverview(owner);
    expect([overview.runs.length, overview.ended.length]).toEqual([0, before]);
  });

  test("that was refused is in the audit log, where strangers cannot make many records of it", async () => {
    const { data } = await simulated.type("/audit export");
    const { records } = data as { records: { kind: string; cluster: string | null; data: object }[] };
    const refused = records.filter(({ kind }) => kind === "push.denied");
    const record = (cluster: string | null, site: string | null, reason: string) => ({
      cluster,
      data: { site, reason, count: 1 },
    });
    expect(refused.map(({ cluster, data: said }) => ({ cluster, data: said }))).toEqual([
      record("demo", "shop", "no valid signature"),
      record(null, null, "no valid signature"),
      record("demo", "shop", "repeated"),
    ]);
  });
});

describe("settings of a site", () => {
  const change = (set: string, remove: string[] = [], site = "shop") =>
    simulated.bot.api.changeSite({ ...shop, site }, { set, remove }, owner);

  test("that cannot be read, or that a file has, are refused without a word of them", async () => {
    const unreadable = "A=1\n\nsk_live_0123456789\n";
    await expect(change(unreadable)).rejects.toMatchObject({
      code: "bad_settings",
      message: "Line 3 is not in the form NAME=value.",
    });
    await expect(change('A=1\nNAME="Shop team\nB=2')).rejects.toMatchObject({
      code: "bad_settings",
      message: "Line 2 has a quote that is never closed.",
    });
    await expect(change("A=1", [], "blog")).rejects.toThrow("come from blog.env");
    await expect(change("A=1", [], "none")).rejects.toThrow("demo has no site none");
    await expect(simulated.bot.api.getSite(shop, consoleCaller("not-the-owner"))).rejects.toMatchObject({
      code: "forbidden",
    });
  });

  test("that an earlier release has stored with an open quote swallow no new one, and can be removed", async () => {
    await simulated.close();
    const state = await openState({ stateDir: folder, databaseUrl: null }, {});
    await state.vault.siteSettings.save("demo", "shop", new Secret('NAME="Shop team\n'));
    await state.close();
    simulated = await openBot();
    await expect(change('SIZE=5"')).rejects.toThrow("The saved value of NAME has a quote that is never closed.");
    expect((await change("", ["NAME"])).settings).toEqual([]);
  });

  test("are kept by name, sealed, and given to the next release", async () => {
    await change("PAYMENT_KEY=sk_live_0123456789\nOLD=1");
    expect((await change("export APP_KEY='two\nlines'", ["OLD"])).settings).toEqual(["PAYMENT_KEY", "APP_KEY"]);
    await simulated.close();
    const state = await openState({ stateDir: folder, databaseUrl: null }, {});
    const text = await state.vault.siteSettings.read("demo", "shop");
    expect(text?.reveal()).toBe("PAYMENT_KEY=sk_live_0123456789\nAPP_KEY='two\nlines'\n");
    expect(state.vault.scrub("it was sk_live_0123456789")).not.toContain("sk_live");
    const records = JSON.stringify(await state.store.all("select * from audit"));
    expect(records).toContain("PAYMENT_KEY");
    expect(records).not.toContain("sk_live");
    await state.close();
  });
});
