#!/bin/sh
# Completes an installation and builds `dist`. Run by npm after `npm ci`, before `npm pack`, and in its clone of a git URL.
set -eu

# Puts the Node.js of this system where npm looks for programs first. npm 10 and older lose their own link when they leave
# out the packages for other systems.
link_node() {
  for name in node node-arm64 node-mac; do
    [ ! -x "node_modules/$name/bin/node" ] || ln -sf "../$name/bin/node" node_modules/.bin/node
  done
}

link_node
if [ ! -e node_modules/.bin/node ]; then
  echo "Nonet's own Node.js is missing: run npm ci first, without --omit=optional." >&2
  exit 1
fi
# The build needs its tools even after an installation with --omit=dev.
[ -e node_modules/rolldown ] || npm install --no-save --include=dev --ignore-scripts --no-audit --no-fund
node scripts/install-optional-packages.ts
link_node
node scripts/build.ts
# Tells install.sh what is installed.
cp package-lock.json node_modules/.installed-lock.json
