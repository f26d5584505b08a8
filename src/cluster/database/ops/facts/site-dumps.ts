import type { Fact } from "../../../../core/cluster/fact.ts";
import { sh } from "../../../../core/cluster/shell.ts";
import { copyDays } from "../../../../core/run/risk-of-loss.ts";
import { siteDatabase } from "../../../../core/settings/hosted-site.ts";
import { completeLines } from "../../../../core/cluster/unreadable-fact.ts";

/** The safety copies of a site's database. */
export interface SiteDumps {
  readonly site: string;
  /** That of the version which visitors get. */
  readonly database: string;
  /** Bytes of the newest one, and of those that would make way for the next; 0 without any. */
  readonly newest: number;
  readonly expired: number;
}

/** Of all sites; none on the standby storage node. @param storage where that node has the disk */
export const siteDumps = (storage: string): Fact<readonly SiteDumps[]> => ({
  name: "site dumps",
  script: sh`for files in ${storage}/sites/*/files; do
  [ -d "$files" ] || continue
  site=$(basename "\${files%/files}")
  version=$(readlink "$files/shared" || readlink "$files/site")
  version=\${version##*-}
  case $version in '' | *[!0-9]*) version=0 ;; esac
  find ${storage}/sites/.copies/"$site" -maxdepth 1 -name 'before-*.sql.gz' \
    '(' -mtime +${copyDays.beforeCommands} -printf '%f %s %s\n' -o -printf '%f %s 0\n' ')' 2>/dev/null | sort |
    awk -v start="$site $version" '{ newest = $2; expired += $3 } END { printf "%s %.0f %.0f\n", start, newest, expired }'
done
echo complete`,
  parse: (output) =>
    completeLines(output, "The list of copies").map((line) => {
      const [site = "", version, newest, expired] = line.split(" ");
      const database = `${siteDatabase({ name: site })}${version === "0" ? "" : `_${version}`}`;
      return { site, database, newest: Number(newest), expired: Number(expired) };
    }),
  simulate: () => "complete\n",
});
