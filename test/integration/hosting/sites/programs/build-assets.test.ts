// @module-tag ci
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, beforeEach, describe, expect, test } from "vitest";
import { sh } from "../../../../../src/core/cluster/shell.ts";
import { HostedSite } from "../../../../../src/core/settings/hosted-site.ts";
import { completeSite } from "../../../../../src/core/settings/site-app.ts";
import { assetProblem } from "../../../../../src/features/hosting/sites/ops/facts/asset-problem.ts";
import { aCluster, aSite } from "../../../../harness/fixtures/cluster.ts";
import { present, serviceStages } from "../../../../harness/rendered-files.ts";
import { build, code, commit, git, root, serve, setUpReleases, storage } from "./release-host.ts";

const laravel = HostedSite.parse({ ...aSite("shop"), app: "laravel" });
const step = sh`${completeSite(laravel).build.at(-1) ?? []}`.replaceAll("/usr/lib/nonet", root);
let count = 0;

/** A project without dependencies, for which npm asks no registry. */
const createProject = (script: string) => ({
  "package.json": JSON.stringify({ name: "shop", scripts: { build: script } }),
  "package-lock.json": JSON.stringify({ name: "shop", lockfileVersion: 3, packages: { "": { name: "shop" } } }),
});
const writeAssets = "mkdir -p public/build node_modules/a && echo new | tee public/build/app.js public/index.php";

/** Deploys these files. Returns the outcome of the build, and what the card says about assets. */
function deploy(files: Record<string, string>, commands = step) {
  const release = `2026-12-21-${100_000 + ++count}`;
  git("switch", "--quiet", "--orphan", release);
  commit("Assets", { "public/index.php": "page", ...files });
  const outcome = build(release, release, commands);
  if (outcome.code !== 0) return { ...outcome, problem: null };
  serve(release);
  const fact = assetProblem("shop", release);
  const script = fact.script.replace("/srv/www/sites", storage);
  return { ...outcome, problem: fact.parse(execFileSync("sh", ["-c", script], { encoding: "utf8" })) };
}

const has = (path: string): boolean => existsSync(join(code, "shop/current", path));
const read = (path: string): string => readFileSync(join(code, "shop/current", path), "utf8");
const quiet = { code: 0, said: "", problem: "" };

describe.runIf(["git", "php", "npm", "choom"].every(present))("a Laravel's assets", { timeout: 120_000 }, () => {
  beforeAll(setUpReleases);
  beforeEach(() => rmSync(join(storage, "shop/release"), { force: true }));

  test("are added to the files of the repository, without the packages that built them", () => {
    expect(deploy(createProject(writeAssets))).toEqual(quiet);
    expect([read("public/build/app.js"), read("public/index.php"), has("node_modules")]).toEqual([
      "new\n",
      "page",
      false,
    ]);
  });

  test.each([
    ["no package.json", {}],
    ["no build script", { ...createProject(""), "package.json": '{"scripts":{"dev":"vite"}}' }],
    ["a package.json that is no JSON", { ...createProject(""), "package.json": "{" }],
    ["the output of Vite", { ...createProject(writeAssets), "public/build/manifest.json": "{}" }],
    ["the output of Mix", { ...createProject(writeAssets), "public/mix-manifest.json": "{}" }],
  ])("are not built where the repository has %s", (_, files) => {
    expect(deploy(files)).toEqual(quiet);
    expect(has("public/build/app.js")).toBe(false);
  });

  test.each([
    ["npm failed", "echo no such import; exit 1", /npm failed\..*no such import/s],
    ["Node is too old", "echo 'Vite requires Node.js version 99+'; exit 1", /Debian's Node v\S+ is too old/],
    ["the kernel killed it", "sh -c 'kill -KILL $$'", /too little memory/],
    ["Node's heap was full", "node --max-old-space-size=16 -e 'for (a = [];;) a.push({})'", /too little memory/],
  ])("are missing from a release that is otherwise whole, and the card says so, if %s", (_, script, reason) => {
    const outcome = deploy(createProject(`ulimit -c 0; ${writeAssets}; ${script}`));
    expect(outcome).toEqual({ ...quiet, problem: expect.stringMatching(reason) });
    expect([has("public/build"), read("public/index.php")]).toEqual([false, "page"]);
  });

  test("need a lock file", () => {
    const { "package.json": manifest } = createProject(writeAssets);
    expect(deploy({ "package.json": manifest }).problem).toContain("has no package-lock.json");
  });

  test("are given up before the time limit of the build fails the deploy", () => {
    const outcome = deploy(createProject("tail -f /dev/null"), `BUILD_ENDS=$(($(date +%s) + 62)) ${step}`);
    expect(outcome).toEqual({ ...quiet, problem: expect.stringContaining("time limit") });
  });

  test("must be built once visitors get built ones", () => {
    deploy(createProject(writeAssets));
    const said = expect.stringMatching(/npm failed.*The live release has built assets/s);
    expect(deploy(createProject("exit 1"))).toMatchObject({ code: 1, said });
  });

  test("are left alone by a web server that lacks the program", () => {
    expect(deploy(createProject(writeAssets), step.replaceAll(root, join(root, "earlier")))).toEqual(quiet);
  });

  test("are built by the real Vite, from the npm registry", { tags: "full", timeout: 600_000 }, () => {
    const project = join(root, "project");
    const devDependencies = { vite: "7.1.12", "laravel-vite-plugin": "2.0.1" };
    const manifest = JSON.stringify({ type: "module", scripts: { build: "vite build" }, devDependencies });
    mkdirSync(project);
    writeFileSync(join(project, "package.json"), manifest);
    execFileSync("npm", ["install", "--package-lock-only", "--no-audit"], { cwd: project });
    const files = {
      "package.json": manifest,
      "package-lock.json": readFileSync(join(project, "package-lock.json"), "utf8"),
      "vite.config.js":
        'import laravel from "laravel-vite-plugin"; export default { plugins: [laravel(["resources/js/app.js"])] };',
      "resources/js/app.js": 'import "./app.css"; document.title = "Loaves";',
      "resources/js/app.css": "body { color: brown }",
    };
    expect(deploy(files)).toEqual(quiet);
    const entries = JSON.parse(read("public/build/manifest.json")) as Record<string, { file: string }>;
    expect(read(`public/build/${entries["resources/js/app.js"]?.file}`)).toContain("Loaves");
  });
});

test.each([
  [true, { app: "laravel" }],
  [true, { build: [["/usr/lib/nonet/build_assets"]] }],
  [false, { app: "laravel", build: [["composer", "install"]] }],
  [false, { app: "laravel", source: undefined }],
  [false, { app: "wordpress" }],
])("that web servers get Node is %s for a site with %j", (isInstalled, settings) => {
  const cluster = aCluster({ sites: [HostedSite.parse({ ...aSite("shop"), ...settings })] });
  const keys = serviceStages(cluster, "web1").flatMap(({ items }) => items.map(({ key }) => key));
  expect(keys.includes("nodejs npm")).toBe(isInstalled);
});
