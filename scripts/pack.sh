#!/bin/sh
# npm's hooks around making a package: pack.sh prepare|prepack|postpack
#
# `npm install --global GIT_URL` builds nothing and leaves a dangling link (https://github.com/npm/cli/issues/8440). Only the
# script `prepare` can refuse that. But npm warns of every package that has this script, so it is left out of the package.
set -eu
original=node_modules/.unpacked-package.json

# The package bundles its libraries, so npm must not install them again. They become devDependencies instead of being deleted,
# because in npm's clone of a git URL the build is still to come. Plain JavaScript: this may be the system's Node.js.
write_packed_manifest() {
  node --input-type=commonjs <<'END'
const manifest = require("./package.json");
const unbundled = require("./scripts/unbundled-libraries.json");
for (const [name, version] of Object.entries(manifest.dependencies ?? {})) {
  if (name in unbundled) continue;
  manifest.devDependencies = { ...manifest.devDependencies, [name]: version };
  delete manifest.dependencies[name];
}
delete manifest.scripts.prepare;
require("node:fs").writeFileSync("package.json", `${JSON.stringify(manifest, null, 2)}\n`);
END
}

case $1 in
  prepare)
    # npm sets this variable to the URL while it works in its own temporary clone.
    url=$(printf '%s\n' "${_PACOTE_NO_PREPARE_:-}" | tail -n 1)
    [ -n "$url" ] || exit 0
    if [ "${npm_config_global:-}" = true ] || [ "${npm_config_location:-}" = global ]; then
      cat >&2 <<END
Nonet is not installed: with --global, npm cannot build a package from a git URL.
npm has also removed an earlier global Nonet, if there was one; its data are untouched. This works:
  npm install --global --prefix '${npm_config_global_prefix:-$HOME/.local}' "./\$(npm pack --silent --allow-git=all '$url')"
END
      exit 1
    fi
    write_packed_manifest
    ;;
  prepack)
    # A pack that failed has left the original here.
    ! grep -q '"prepare":' package.json || cp package.json "$original"
    write_packed_manifest
    ;;
  postpack)
    cat "$original" >package.json
    ;;
esac
