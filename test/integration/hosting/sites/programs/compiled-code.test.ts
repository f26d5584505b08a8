// @module-tag ci
import { execFile } from "node:child_process";
import { chmodSync, chownSync, mkdirSync, readFileSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { siteUser } from "../../../../../src/core/settings/hosted-site.ts";
import { compiledCode, compilerPath } from "../../../../../src/features/hosting/sites/ops/facts/compiled-code.ts";
import { previewCookie, versionFolder } from "../../../../../src/features/hosting/sites/ops/site-version.ts";
import { aCluster, aSite } from "../../../../harness/fixtures/cluster.ts";
import { present } from "../../../../harness/rendered-files.ts";
import { startPools, startWeb } from "../../../../harness/serving/web-server.ts";

const { source: _, ...blog } = aSite("blog");
const host = "blog.example.org";
const version = { name: "20261222110000", database: "20261222110000" };
const key = "0123456789abcdef0123456789abcdef";
const run = promisify(execFile);

test.runIf(process.getuid?.() === 0 && present("nginx") && present("php-fpm8.2"))(
  "PHP of visitors compiles what a version needs before they get it, and runs none of it",
  async () => {
    const { folder, visit, port } = await startWeb(aCluster({ sites: [blog] }), null);
    chmodSync(folder, 0o755);
    startPools(folder, blog);
    const storage = join(folder, "content/sites/blog");
    const waiting = join(storage, "files", versionFolder(version));
    for (const path of [waiting, join(storage, "files/site"), join(storage, "previews")])
      mkdirSync(path, { recursive: true });
    chownSync(waiting, siteUser(blog).number, 0);
    symlinkSync(`../files/${versionFolder(version)}`, join(storage, "previews", key));
    const pages = {
      "index.php": "<?php require 'part.php';",
      "part.php": "<?php file_put_contents('runs', 'one ', 8);",
    };
    for (const [name, text] of Object.entries(pages)) {
      writeFileSync(join(waiting, name), text);
      // PHP remembers no file that has just changed.
      utimesSync(join(waiting, name), 1, 1);
    }
    const see = async () => (await visit("/", { host, cookie: `${previewCookie}=${key}` })).status;
    await expect.poll(() => see().catch(String)).toBe(200);

    const known = async () => (await visit(`${compilerPath}?${versionFolder(version)}`, { host })).text;
    await expect.poll(known).toBe("");
    const fact = compiledCode(host, version);
    const { stdout } = await run("sh", ["-c", fact.script.replace("127.0.0.1", `127.0.0.1:${port}`)]);
    expect(fact.parse(stdout)).toBe(2);
    expect((await known()).split("\n").toSorted()).toEqual(Object.keys(pages).map((name) => join(waiting, name)));
    expect(readFileSync(join(waiting, "runs"), "utf8")).toBe("one ");

    const url = `http://127.0.0.1:${port}${compilerPath}`;
    const words = ["--silent", "--output", "/dev/null", "--write-out", "%{http_code}", "--header", `Host: ${host}`];
    const others = await run("curl", [...words, "--interface", "127.0.0.2", url]);
    expect(others.stdout).toBe("403");
  },
);
