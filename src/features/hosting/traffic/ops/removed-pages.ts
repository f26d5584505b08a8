import { z } from "zod";
import { runScript, sh } from "../../../../core/cluster/shell.ts";
import { lineOperation } from "../../../../core/cluster/operation-helpers.ts";
import { pagesTmpFolder } from "../../sites/ops/site-folders.ts";

/** Unit in which earlier versions of Nonet ran PHP for all previews. */
const previews = "nonet-previews.service";

const RemovedPages = z.strictObject({
  /** The sites that stay, and `shop-apache` for one that keeps its Apache. */
  sites: z.array(z.string()),
  removed: z.boolean(),
});

/** Removes the units of sites that a web server no longer hosts, and the Apache of those that no longer have one. */
export const removedPages = lineOperation({
  name: "pages of former sites",
  isConfiguration: true,
  state: RemovedPages,
  key: () => "all",
  read: ({ sites }) => sh`former=
[ ! -e ${`/etc/systemd/system/${previews}`} ] || former=yes
for file in /etc/systemd/system/site-*-pages.service; do
  name=\${file#*/site-} && name=\${name%-pages.service}
  case ${` ${sites.join(" ")} `} in *" $name "*) ;; *) [ ! -e "$file" ] || former=yes ;; esac
done
echo "$former"`,
  parse: (want, line) => ({ ...want, removed: line !== "yes" }),
  apply: ({ sites }) => [
    runScript(sh`set -eu
systemctl disable --now ${previews} 2>/dev/null || true
rm -f ${`/etc/systemd/system/${previews}`} /etc/nonet/previews.conf
for file in /etc/systemd/system/site-*-pages.service; do
  name=\${file#*/site-} && name=\${name%-pages.service}
  case ${` ${sites.join(" ")} `} in *" $name "*) continue ;; esac
  for unit in "site-$name-pages" "site-$name-preview"; do
    systemctl disable --now "$unit.socket" "$unit.service" 2>/dev/null || true
    rm -f "/etc/systemd/system/$unit.socket" "/etc/systemd/system/$unit.service" "/etc/nonet/pages/$unit.conf"
    rm -rf /var/lib/${pagesTmpFolder}/"$unit"
  done
  rm -f "/etc/nonet/pages/site-$name-idle.conf"
  # Apache has told PHP's workers to read another file than .user.ini.
  case $name in *-apache) systemctl try-restart "site-\${name%-apache}-pages.service" 2>/dev/null || true ;; esac
done
systemctl daemon-reload`),
  ],
});
