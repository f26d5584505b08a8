// @module-tag ci
import { spawn } from "node:child_process";
import { readFile, stat, writeFile } from "node:fs/promises";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { openFakeSlack } from "#packages/fake-slack/src/open.ts";
import { faultApi } from "#packages/lab/src/faults.ts";
import { openBot } from "#bot/bot.ts";
import { liveConfig } from "#config/reload.ts";
import { compileCache } from "#test/harness/test-run/compile-cache.ts";
import { freshDir } from "#test/harness/engine.ts";
import {
  type Bench,
  benchConfig,
  builderToken,
  fenceToken,
  openBench,
  type,
} from "#test/harness/bot/linode-process.ts";

/** Starting Nonet takes long on a busy machine. */
const timeout = 180_000;

let linode: Bench;
beforeAll(async () => {
  linode = await openBench();
});
afterAll(() => linode.close());

/** What the doctor prints in a folder with these files. */
async function examine(
  files: Record<string, string>,
  env: Record<string, string> = {},
  args: string[] = [],
): Promise<string> {
  const cwd = freshDir();
  for (const [name, content] of Object.entries(files)) await writeFile(join(cwd, name), content, { mode: 0o600 });
  const main = join(import.meta.dirname, "../../../src/main.ts");
  const child = spawn(process.execPath, [main, "doctor", ...args], {
    cwd,
    env: { PATH: process.env["PATH"] ?? "", HOME: cwd, ...compileCache, LINODE_API_URL: linode.apiUrl, ...env },
  });
  onTestFinished(() => void child.kill());
  return text(child.stdout);
}

const clusterWith = (more: string) => `clusters:\n  - name: staging\n    operators: [198.51.100.7/32]\n${more}`;

it("names regions and plans that Linode does not have", { tags: "full", timeout }, async () => {
  const wrong = "    regions: { cluster: us-rod, admin: chicago }\n    nodes: { web: { type: nanode } }\n";
  const report = await examine({
    "nonet.yaml": `${clusterWith(wrong)}  - { name: prod, operators: [198.51.100.7/32] }`,
    ".env": `LINODE_TOKEN=${linode.token}`,
  });
  expect(report).toContain("✗ regions of staging: At Linode, there is no region us-rod; did you mean us-ord?");
  expect(report).toContain("there is no region chicago; did you mean us-ord?");
  expect(report).toContain("✗ plans of staging: At Linode, there is no plan nanode; did you mean g6-nanode-1?");
  expect(report).toContain("✓ regions of prod: us-ord and us-east");
  expect(report).toContain("✓ new machines: the account can create machines from linode/debian13");
});

it("says what keeps the account from creating machines", { tags: "full", timeout }, async () => {
  await faultApi(linode.apiDir, { linodeInterfacesOnly: true });
  onTestFinished(() => faultApi(linode.apiDir, {}));
  const report = await examine({ "nonet.yaml": clusterWith(""), ".env": `LINODE_TOKEN=${linode.token}` });
  expect(report).toMatch(/^✗ new machines: The Linode account allows no new machines .*Network Interface Type/m);
});

it("names the scope that only backups need, unless they are declined", { tags: "full", timeout }, async () => {
  const report = await examine({
    "nonet.yaml": clusterWith("  - { name: prod, operators: [198.51.100.7/32], backup: false }"),
    ".env": `LINODE_TOKEN=${builderToken}`,
  });
  expect(report).toMatch(
    /^✗ backups of staging: Backups need more token scopes\. .* lacks object_storage:read_write\..* set “backup: false” for staging/m,
  );
  expect(report).not.toContain("backups of prod");
  expect(report).toContain("✓ Linode token");
});

it("says when the tokens end, and weeks before what to do", { tags: "full", timeout }, async () => {
  await faultApi(linode.apiDir, { tokensEndAt: Date.now() + 20.5 * 86_400_000 });
  onTestFinished(() => faultApi(linode.apiDir, {}));
  const tokens = `LINODE_TOKEN=${linode.token}\nLINODE_FENCE_TOKEN=token-of-another-user\nLINODE_FENCE_URL=http://198.18.254.1`;
  const report = await examine({ "nonet.yaml": clusterWith(""), ".env": tokens });
  expect(report).toMatch(/^· token expiry: LINODE_TOKEN 20\d\d-\d\d-\d\d, LINODE_FENCE_TOKEN unknown/m);
  expect(report).toMatch(/^✗ fencing token: Linode does not accept LINODE_FENCE_TOKEN: .* with \/cluster build\.$/m);
  expect(report).toMatch(
    /^! Nonet's Linode API token expires in 20 days\. .* set LINODE_TOKEN to it and restart Nonet\.$/m,
  );
});

it("names people whom Slack no longer lets in, or does not notify at night", { tags: "full", timeout }, async () => {
  const slack = await openFakeSlack();
  onTestFinished(() => slack.close());
  const [start, end] = [1, 9].map((hours) => Math.floor(Date.now() / 1000) + hours * 3600);
  Object.assign(slack.as("U0ALICE").user, { doNotDisturb: { start, end } });
  const people = "people:\n  - { name: alice, slack: U0ALICE }\n  - { name: gone, slack: U0GONE }\n";
  const notify = "channels: [{ name: ops, slack: C0OPS }]\nnotify: [{ channel: ops, on: [watch], mention: [alice] }]\n";
  const report = await examine(
    { "nonet.yaml": `${people}${notify}slack: { team: T0ACME, app: A0NONET }\n` },
    { SLACK_BOT_TOKEN: slack.tokens.bot, SLACK_APP_TOKEN: slack.tokens.app, SLACK_API_URL: slack.apiUrl },
  );
  expect(report).toContain("✗ Slack people: gone no longer has full access to the team in Slack. Remove the account");
  expect(report).toMatch(/^! alice gets no Slack notifications from ..:.. UTC until ..:.. UTC \(Do Not Disturb\)\.$/m);
});

it("says that there is no configuration", { timeout }, async () => {
  expect(await examine({})).toContain("! nonet.yaml: it does not exist; bin/nonet init writes it");
});

it("tells where a wrong variable comes from: the file, or the shell, which precedes it", { timeout }, async () => {
  const files = { ".env": "# Linode\nLINODE_TOKEN=a“bc\nLINODE_FENCE_TOKEN=abc\n" };
  const report = await examine(files, { LINODE_FENCE_TOKEN: "abc”" });
  expect(report).toContain("- .env, line 2: `LINODE_TOKEN` has a character that is not valid in a token: “\n");
  expect(report).toContain("- `LINODE_FENCE_TOKEN` has a character that is not valid in a token: ”\n");
});

it("says what it waits for", { tags: "full", timeout }, async () => {
  let isBusy = true;
  const service = createServer((_request, response) => {
    response.writeHead(isBusy ? 503 : 401, { "content-type": "application/json" }).end('{"errors":[]}');
    isBusy = false;
  }).listen(0, "127.0.0.1");
  await once(service, "listening");
  onTestFinished(() => void service.close());
  const { port } = service.address() as AddressInfo;
  const report = await examine({}, { LINODE_API_URL: `http://127.0.0.1:${port}`, LINODE_TOKEN: "abc" });
  expect(report).toMatch(/^· Linode API: the Linode API is not responding, waiting 1 s\n✗ Linode API: /m);
  expect(report).not.toContain("resumes");
});

it(
  "names rights on clusters that do not exist, misspelled variables, ignored lines, and a file that others can read",
  { timeout },
  async () => {
    const people = "people: [{ name: bob, slack: U1, roles: [viewer, operator on stage] }]\n";
    const cwd = {
      "nonet.yaml": clusterWith("") + people,
      ".env": "\uFEFFLINODE_TOKN=abc\nLINODE_FENCE_TOKEN: secret\n",
    };
    const report = await examine(cwd, { NONET_LOG_LEVL: "debug" });
    expect(report).toContain(
      "! nonet.yaml, person bob, line 4: `roles`: there is no cluster stage; did you mean staging?",
    );
    expect(report).toContain("! .env, line 1: there is no variable LINODE_TOKN; did you mean LINODE_TOKEN?");
    expect(report).toContain("! there is no variable NONET_LOG_LEVL; did you mean NONET_LOG_LEVEL?");
    expect(report).toContain(
      "! .env, line 2: it is ignored, because it does not have the form LINODE_FENCE_TOKEN=value",
    );
    expect(report).not.toContain("secret");
  },
);

it("reports the failed step and the exchanges of a bot that has ended", { timeout }, async () => {
  await faultApi(linode.apiDir, { maxLinodes: 0 });
  onTestFinished(() => faultApi(linode.apiDir, {}));
  const bot = await openBot(await liveConfig(() => benchConfig(linode)));
  try {
    await type(linode.stateDir, "/cluster build demo");
  } finally {
    await bot.close();
  }
  const file = join(freshDir(), "report.txt");
  const env = { NONET_STATE_DIR: linode.stateDir, LINODE_TOKEN: linode.token };
  expect(await examine({ "nonet.yaml": clusterWith("") }, env, ["--report", file])).toContain(`Wrote ${file}.`);
  const report = await readFile(file, "utf8");
  expect(report).toContain(`Node.js ${process.versions.node}`);
  expect(report).toContain("✓ Linode token");
  expect(report).toMatch(/build of <name \d+>, by Nonet .*\n.* step “.+”: cloud_quota/);
  expect(report).toMatch(/POST \/v4\/linode\/instances → 400\n {2}sent: .*"user_data":"<string>"/);
  for (const secret of [linode.token, fenceToken, "ssh-ed25519", btoa("#cloud-confi")])
    expect(report).not.toContain(secret);
  expect((await stat(file)).mode & 0o777).toBe(0o600);
});
