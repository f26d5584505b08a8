import type { z } from "zod";
import type { ConfigProblem } from "#auth/access-config.ts";
import { findUploadMb } from "#cluster/nginx/desired/own-directives.ts";
import { readCommand, type HostedSite } from "#core/settings/hosted-site.ts";
import { findPhpProblem } from "#features/hosting/sites/desired/php-value.ts";
import type { ConfigFile } from "./config-schema.ts";

/** What sites may have, and what the program that reads it takes for something else. */
export const findSiteRisks = ({ clusters }: z.infer<typeof ConfigFile>): ConfigProblem[] =>
  clusters.flatMap(({ sites, nginx }, at) =>
    sites.flatMap((site, index) =>
      [...findPhpRisks(site, site.uploadMb ?? findUploadMb(nginx)), ...findShellWords(site)].map(
        ({ path, message }) => ({
          path: ["clusters", at, "sites", index, ...path],
          message,
        }),
      ),
    ),
  );

const findPhpRisks = ({ php }: HostedSite, uploadMb: number) =>
  Object.entries(php).flatMap(([name, value]) => {
    const message = findPhpProblem(name, value, uploadMb);
    return message === null ? [] : [{ path: ["php", name], message }];
  });

/** Commands that were copied from a crontab or a terminal, where a shell reads them. */
function findShellWords({ build = [], migrate = [], cron = [], workers, commands }: HostedSite) {
  const all = [
    ...build.map((words, at) => ({ path: ["build", at], words })),
    ...migrate.map((words, at) => ({ path: ["migrate", at], words })),
    ...cron.map(({ run }, at) => ({ path: ["cron", at, "run"], words: run })),
    ...workers.map(({ run }, at) => ({ path: ["workers", at, "run"], words: run })),
    ...Object.entries(commands).map(([name, command]) => ({
      path: ["commands", name, ...("run" in command ? ["run"] : [])],
      words: readCommand(command).run,
    })),
  ];
  return all.flatMap(({ path, words }) => {
    const [program = ""] = words;
    const isLine = words.length === 1 && /\s/.test(program);
    const isShell = /(?:^|\/)(?:ba|da|z)?sh$/.test(program);
    const isForShell =
      /^(?:cd$|\w+=)/.test(program) ||
      (!isShell && words.some((word) => /^(?:&&?|\|\|?|;|\d?>>?.*|<|~\/.*|\$(?:HOME\b|\().*|`.*)$/.test(word)));
    if (!isLine && !isForShell) return [];
    const line = words.join(" ").replace(/^cd \S+ && /, "");
    const form = /[&|;<>~$`]|^\w+=/.test(line)
      ? `[sh, -c, ${JSON.stringify(line)}]`
      : `[${line.split(/\s+/).join(", ")}]`;
    return [{ path, message: `the command runs without a shell, in the site's folder; write ${form}` }];
  });
}
