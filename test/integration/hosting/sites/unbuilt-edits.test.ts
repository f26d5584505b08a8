// @module-tag full
import { beforeEach, expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { sftpUserExample } from "#core/settings/sftp-user.ts";
import { builtStage } from "#test/integration/main/cluster-harness.ts";

const withSites = (keys: object) => (blueprint: Blueprint) => {
  const describeSite = (name: string) => ({
    name,
    domains: [`${name}.example.org`],
    files: [sftpUserExample],
    ...keys,
  });
  const shop = { ...describeSite("shop"), source: { git: "https://git.example.org/shop.git" } };
  return Blueprint.parse({ ...blueprint, sites: [shop, describeSite("blog"), describeSite("wiki")] });
};
const harness = await builtStage(null, withSites({}));
// The file takes alice's key away and sets a limit, and no build follows.
await harness.close();
await harness.reopen(withSites({ files: [], uploadMb: 100 }));
beforeEach(() => harness.passTime(1000));

async function expectEditsWaiting(name: string, server?: string): Promise<void> {
  const read = async (state: "blueprint" | "applied") => {
    const site = (await harness.clusters()[state]("demo"))?.sites.find((one) => one.name === name);
    return [site?.files.map((user) => user.name), site?.uploadMb, site?.server];
  };
  expect(await read("blueprint")).toEqual([[], 100, server]);
  expect(await read("applied")).toEqual([["alice"], undefined, server]);
}

const addBob = `files="+bob ${sftpUserExample.key} from 203.0.113.0/24"`;

test("a plan says which edits it applies, and which it overrides", async () => {
  const { runId } = await harness.type(`/site change demo wiki ${addBob} uploadMb=200`, ["no"]);
  const summary = (await harness.readPlan(runId))?.summary;
  expect(summary).toContain("Also applies the edit of the SFTP keys in nonet.yaml");
  expect(summary).toContain("Overrides the edit of the upload limit in nonet.yaml");
});

test.each(["documentRoot=web", "server=apache"])(
  "a change that is taken back leaves the edits for the next build, with %s",
  async (more) => {
    const script = harness.script();
    const keys = "web1 /etc/nonet/sftp/site-wiki";
    script.factsByNode = {
      web1: {
        get "site answer"() {
          const isChanged = script.changes.includes(keys);
          return { status: isChanged ? 404 : 200, complaint: null };
        },
      },
    };
    const { runId } = await harness.type(`/site change demo wiki ${addBob} uploadMb=200 ${more}`);
    expect((await harness.readFailure(runId))?.state).toContain("its former options");
    await expectEditsWaiting("wiki");
  },
);

test.each([
  ["shop", "/site deploy demo shop htaccess"],
  ["blog", "/site import demo blog https://old.example.org/blog.zip server=apache"],
])("%s gets Apache without the edits", async (site, command) => {
  expect((await harness.type(command)).result.ok).toBe(true);
  expect(harness.script().changes.filter((change) => /sftp|firewall|\.upload/.test(change))).toEqual([]);
  await expectEditsWaiting(site, "apache");
});
