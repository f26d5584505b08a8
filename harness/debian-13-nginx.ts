import { existsSync } from "node:fs";
import { chmod, mkdir, mkdtemp, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { aptProxy, aptSources } from "../packages/lab/src/images.ts";
import { systems } from "../packages/lab/src/recipe.ts";
import { run } from "../packages/lab/src/shell.ts";

const folder = "/var/cache/nonet-tests/debian-13-nginx-lua";

/** Put this folder first in `PATH`, and `nginx` is that of Debian 13. */
export const debian13NginxPath = join(folder, "launcher");

/** Debian 13's nginx needs a newer C library than Debian 12 has, so the loader that came with it starts it. */
const launcher = `#!/bin/sh
set -- ${folder}/usr/lib/*-linux-gnu/ld-linux-*.so.? "$@"
loader=$1
shift
export LUA_PATH="${folder}/usr/share/lua/5.1/?.lua;;"
exec "$loader" --library-path "\${loader%/*}" ${folder}/usr/sbin/nginx "$@"
`;

/** Directives that load Lua into the nginx that is first in `PATH`. Modules fit only their own version. */
export function loadLuaModules(): string {
  const root = process.env["PATH"]?.includes(debian13NginxPath) ? folder : "";
  const load = (name: string) => `load_module ${root}/usr/lib/nginx/modules/${name}_module.so;\n`;
  return `env LUA_PATH;\n${load("ndk_http")}${load("ngx_http_lua")}`;
}

/** Whether {@link unpackDebian13Nginx} has run on this machine. */
export function hasDebian13Nginx(): boolean {
  return existsSync(join(debian13NginxPath, "nginx"));
}

/**
 * Downloads the nginx of Debian 13 and its libraries, and unpacks them into a folder of 40 MB without installing them.
 * mmdebstrap verifies Debian's signatures. Needs root. The folder appears complete or not at all.
 */
export async function unpackDebian13Nginx(): Promise<void> {
  await mkdir(dirname(folder), { recursive: true });
  const draft = await mkdtemp(`${folder}-`);
  try {
    const { suite } = systems["linode/debian13"];
    const proxy = await aptProxy();
    const proxyOptions = proxy === "" ? [] : [`--aptopt=Acquire::http::Proxy "${proxy}"`];
    const options = ["--variant=extract", "--include=nginx,libnginx-mod-http-lua", ...proxyOptions];
    await run("mmdebstrap", [...options, suite, draft, ...(await aptSources(suite))], { env: { TMPDIR: "/tmp" } });
    // The module would look in this machine's folder first, which has the Lua libraries of another version.
    const module = join(draft, "usr/lib/nginx/modules/ngx_http_lua_module.so");
    await run("sed", ["-i", "s#/usr/share/lua/5.1#/usr/share/lua/off#g", module]);
    await mkdir(join(draft, "launcher"));
    await writeFile(join(draft, "launcher", "nginx"), launcher, { mode: 0o755 });
    await chmod(draft, 0o755);
    await rename(draft, folder);
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}
