// @module-tag ci
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { present } from "../../../../harness/rendered-files.ts";
import { createSshd, noSshd, type Sshd } from "../../../../harness/nodes/sshd.ts";
import { joinScripts, sh, type Script } from "../../../../../src/core/cluster/shell.ts";
import { repositoryRef } from "../../../../../src/features/hosting/sites/ops/facts/repository-ref.ts";
import { createFleet, type Fleet } from "../../../../../src/ssh/fleet.ts";
import { git, repository, root, setUpReleases, storage } from "./release-host.ts";

/** One sshd is both the web server and the host of the repository. */
describe.runIf(present("git") && noSshd === undefined)("a private repository", () => {
  let sshd: Sshd;
  let fleet: Fleet;
  beforeAll(async () => {
    setUpReleases();
    git("branch", "release/tonight");
    sshd = await createSshd();
    await sshd.start();
    fleet = createFleet({ key: sshd.key, user: sshd.user, folder: join(sshd.folder, "run"), secrets: () => [] });
  });
  afterAll(async () => {
    fleet.close();
    await sshd.remove();
  });

  async function findRef(ref: string): Promise<boolean | null> {
    const { user, port, key, hostKey } = sshd;
    const fact = repositoryRef({ site: "shop", git: `ssh://${user}@127.0.0.1:${port}${repository}`, ref, key });
    const script = joinScripts([sh`PATH=${root}:$PATH`, fact.script.replace("/srv/www/sites", storage) as Script]);
    const web = fleet.target({ name: "web1", host: "127.0.0.1", port, hostKey });
    return (await web.read([{ ...fact, script }], { signal: new AbortController().signal }))[0];
  }

  test.each([
    ["main", true],
    ["v1", true],
    ["tonight", false],
  ])("has %s: %s", async (ref, exists) => {
    expect(await findRef(ref)).toBe(exists);
    expect(readFileSync(join(root, "begun"), "utf8")).not.toContain("PRIVATE KEY");
  });

  test("is not read if its host key has changed since the last deployment", async () => {
    const otherKey = readFileSync(join(sshd.folder, "user.pub"), "utf8");
    writeFileSync(join(storage, "shop/known_hosts"), `[127.0.0.1]:${sshd.port} ${otherKey}`);
    expect(await findRef("main")).toBeNull();
  });
});
