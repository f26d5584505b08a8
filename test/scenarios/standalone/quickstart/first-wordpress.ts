import assert from "node:assert/strict";
import { askPage } from "#test/harness/serving/load.ts";
import { backUp } from "#test/harness/lab/in-use/compare-data.ts";
import { onNode } from "#test/harness/lab/on-nodes.ts";
import { measureWait } from "#test/harness/poll-until.ts";
import { readSettings } from "#packages/lab/src/settings.ts";
import { serveSites } from "#test/scenarios/shared/server.ts";
import { readBotCommands } from "./printed-commands.ts";
import type { Typist } from "./typist.ts";

export const blogDomain = "blog.example.org";

interface Surroundings {
  /** The trial's address, as nodes see it. */
  readonly operator: string;
  /** For the trial's own files. */
  readonly folder: string;
  pointDomainsTo(address: string): Promise<void>;
}

/**
 * Types the commands of the quick start at the bot's prompt. Fails unless the plan names the price of backups, the nodes make them, and
 * only the private link leads to the installer. The one addition is the address of WordPress, which comes from Debian's packages.
 */
export async function playFirstWordPress(typist: Typist, surroundings: Surroundings): Promise<void> {
  const { stateDir } = readSettings(process.env);
  const run = (node: string, script: string, input?: string) => onNode(stateDir, node, ["sh", "-ec", script], input);
  const [plan = "", build = "", add = "", open = "", ...others] = readBotCommands("start/quickstart.md", /\n## 5\. /);
  assert.deepEqual(others, [], "the quick start has commands that the trial does not play");

  assert.match(await typist.command(plan), /plus \$5\.00 for backups/);
  const built = await typist.command(build);
  const address = /Public address: ([\d.]+\d)/.exec(built)?.[1] ?? assert.fail(built);
  assert.match(built, /nonet recovery-sheet prod/);
  await surroundings.pointDomainsTo(address);

  const sources = await serveSites(surroundings.folder, surroundings.operator);
  let added: string;
  try {
    await sources.packWordPress("wordpress.tar.gz");
    for (const web of ["web1", "web2"]) await run(web, "cat >>/etc/ssl/certs/ca-certificates.crt", sources.certificate);
    added = await typist.command(`${add} ${sources.url}/wordpress.tar.gz`);
  } finally {
    sources.close();
  }
  // The terminal may have broken the link.
  const link = /\/\.nonet\/pass\/[0-9a-f]{32}/.exec(added.replaceAll(" ", ""))?.[0] ?? assert.fail(added);

  const stranger = createVisitor(address);
  for (const path of ["/", "/wp-admin/install.php", "/wp-admin/setup-config.php"])
    assert.equal((await stranger.get(path)).status, 503, `a stranger reaches ${path}`);
  assert.equal((await stranger.install("Taken over")).status, 503, "a stranger reaches the installer");

  const cookie = (await stranger.get(link)).headers["set-cookie"]?.[0]?.split(";", 1)[0];
  const owner = createVisitor(address, cookie ?? assert.fail("the private link sets no cookie"));
  assert.match((await owner.install("The owner's blog")).body, /Success!/);
  assert.equal((await stranger.get("/")).status, 503, "the site has opened by itself");

  const opened = await typist.command(open);
  // Debian's WordPress comes without a theme, so only its feed has a title.
  const isShown = async () => /<title>The owner/.test((await stranger.get("/?feed=rss2")).body);
  assert.notEqual(await measureWait(60, isShown), null, `visitors do not see the blog after: ${opened}`);
  assert.match((await stranger.install("Taken over")).body, /Already Installed/);

  const nodes = { run, names: (role: string) => [`${role}1`, `${role}2`] };
  await Promise.all([backUp(nodes, "logs"), backUp(nodes, "files")]);
}

function createVisitor(address: string, cookie?: string) {
  const headers = { host: blogDomain, ...(cookie !== undefined && { cookie }) };
  const password = "password of the author";
  const account = {
    user_name: "author",
    admin_email: "author@example.org",
    admin_password: password,
    admin_password2: password,
  };
  return {
    get: (path: string) => askPage(`https://${address}${path}`, { headers }),
    install: (title: string) =>
      askPage(`https://${address}/wp-admin/install.php?step=2`, {
        method: "POST",
        headers: { ...headers, "content-type": "application/x-www-form-urlencoded" },
        body: String(new URLSearchParams({ ...account, weblog_title: title })),
      }),
  };
}
