import { spawnSync } from "node:child_process";

/**
 * Run at the end of `npm ci`. npm leaves out optional packages that do not support the Node it runs on, and Debian's Node
 * is too old for those of the linter and of the tests. They run on the Node that is a dependency of Nonet, so npm is run
 * once more with that version.
 */
const { npm_execpath: npm, npm_node_execpath: node, npm_config_user_agent: agent = "" } = process.env;
const [major = ""] = process.version.split(".");
if (npm !== undefined && node !== undefined && !agent.includes(`node/${major}.`)) {
  const version = JSON.stringify(process.version);
  const program = `Object.defineProperty(process, "version", { value: ${version} }); require(process.argv[1]);`;
  const install = [
    "install",
    "--no-save",
    "--include=dev",
    "--ignore-scripts",
    "--no-audit",
    "--no-fund",
    "--loglevel=error",
  ];
  process.exitCode = spawnSync(node, ["--eval", program, npm, ...install], { stdio: "inherit" }).status ?? 1;
}
