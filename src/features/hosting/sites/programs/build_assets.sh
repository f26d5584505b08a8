#!/bin/sh
# Written by Nonet. A step of a build: runs the script `build` of the package.json in this folder, with the packages of its lock file.
# It only adds files: those of the repository stay as they are, and the packages are deleted afterwards.
# $HOME/assets gets the word `built`, or the reason why the release has no built assets. That fails the build only with NEEDS_ASSETS=true.
# BUILD_ENDS is the Unix time at which the whole build is stopped.
# shellcheck disable=SC2016
set -eu
report=$HOME/assets log=$HOME/assets.log before=$HOME/before.tar

# Ends without assets: give_up REASON
give_up() {
  {
    echo "The assets were not built: $1"
    [ ! -e "$log" ] || grep -v -e '^[[:space:]]*$' -e '^[[:space:]]*at ' "$log" | tail -n 10 | cut -c 1-200
  } >"$report"
  [ "${NEEDS_ASSETS:-}" = true ] || exit 0
  cat "$report"
  echo "The live release has built assets, so this one needs them too."
  exit 1
}

# Prints why npm ended with a status: explain STATUS
explain() {
  if [ "$1" = 124 ] || [ "$(date +%s)" -ge "$ends" ]; then
    echo "npm did not finish within the time limit of a build. Commit the built assets instead."
  elif [ "$1" = 137 ] || grep -Eq '^Killed|SIGKILL|heap out of memory|ENOMEM|The service was stopped' "$log"; then
    echo "the web server has too little memory for it. Choose a larger plan for web servers, or commit the built assets."
  elif grep -Eq 'EBADENGINE|requires Node\.js version' "$log"; then
    echo "Debian's Node $(node --version) is too old for its packages. Use earlier versions of them or a later Debian, or commit the built assets."
  else
    echo "npm failed. Try npm ci && npm run build in a fresh clone, with Node $(node --version)."
  fi
}

php -r 'exit(isset(json_decode((string) @file_get_contents("package.json"))->scripts->build) ? 0 : 1);' || exit 0
# The repository has the assets of Vite or Mix already.
for manifest in build/manifest.json build/.vite/manifest.json mix-manifest.json; do
  [ ! -e "public/$manifest" ] || exit 0
done
[ -e package-lock.json ] || [ -e npm-shrinkwrap.json ] || give_up "the repository has no package-lock.json. Run npm install, and commit that file."
command -v npm >/dev/null || give_up "this web server has no npm. Run /cluster build, then deploy again."

# The rest of the build gets a minute.
ends=$((BUILD_ENDS - 60))
seconds=$((ends - $(date +%s)))
[ "$seconds" -gt 0 ] || give_up "the steps before it used up the time limit of a build. Commit the built assets instead."
tar -cf "$before" . 2>"$log" || give_up "the code could not be saved first. Check the free space of the web server."
status=0
# When the site runs out of memory, the kernel kills the build, and not a page.
CI=true NO_COLOR=1 timeout --kill-after=10 "$seconds" choom -n 1000 -- \
  sh -c 'npm ci --include=dev --no-audit --no-fund --no-update-notifier && npm run build' </dev/null >"$log" 2>&1 || status=$?
if [ "$status" = 0 ]; then
  find . -name node_modules -prune -exec rm -rf {} +
else
  find . -mindepth 1 -delete
fi
tar -xpf "$before"
rm "$before"
[ "$status" = 0 ] || give_up "$(explain "$status")"
echo built >"$report"
