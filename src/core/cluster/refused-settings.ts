import { findDatabaseProblems } from "../settings/database-problems.ts";
import { findDomainProblem } from "../settings/domain.ts";
import { findNginxProblems } from "../settings/nginx-problems.ts";
import { findPhpValueProblem } from "../settings/php-problems.ts";
import { isCompleteKey } from "../settings/root-key.ts";
import type { SettingProblem } from "../settings/setting-names.ts";
import { OpsError } from "../util/errors.ts";
import { endSentence } from "../util/format.ts";
import type { Blueprint } from "./blueprint.ts";

function explainPackage(name: string): string | undefined {
  if (["ufw", "firewalld"].includes(name)) return `${name} would replace Nonet's firewall; use firewall.open`;
  return name.includes(".+") ? `apt reads ${name} as a pattern; name each package` : undefined;
}

const findPackageProblems = ({ packages = {} }: Blueprint): SettingProblem[] =>
  Object.entries(packages).flatMap(([role, names]) =>
    names.flatMap((name, at) => {
      const message = explainPackage(name);
      return message === undefined ? [] : [{ path: ["packages", role, at], message }];
    }),
  );

const findKeyProblems = ({ rootKeys = [] }: Blueprint): SettingProblem[] =>
  rootKeys.flatMap((key, at) => {
    const message = `the key “…${key.slice(-16)}” is truncated, or has a break in the middle; copy it again as one line`;
    return isCompleteKey(key) ? [] : [{ path: ["rootKeys", at], message }];
  });

const findDomainProblems = ({ site, sites }: Blueprint): SettingProblem[] =>
  [
    { path: ["site"], domains: site.domains },
    ...sites.map(({ domains }, at) => ({ path: ["sites", at], domains })),
  ].flatMap(({ path, domains }) =>
    domains.flatMap((domain, at) => {
      const message = findDomainProblem(domain);
      return message === undefined ? [] : [{ path: [...path, "domains", at], message }];
    }),
  );

const findPhpProblems = ({ sites }: Blueprint): SettingProblem[] =>
  sites.flatMap((site, at) =>
    Object.entries(site.php).flatMap(([name, value]) => {
      const message = findPhpValueProblem(name, value);
      return message === undefined ? [] : [{ path: ["sites", at, "php", name], site: site.name, message }];
    }),
  );

/** Own settings that do nothing, or do harm. The schema lets them pass, because stored blueprints may have them. */
const findSettingProblems = (blueprint: Blueprint): SettingProblem[] => [
  ...findDatabaseProblems(blueprint.mariadb),
  ...findNginxProblems(blueprint.nginx),
  ...findPackageProblems(blueprint),
  ...findKeyProblems(blueprint),
  ...findDomainProblems(blueprint),
  ...findPhpProblems(blueprint),
];

export const findRefusedSettings = (blueprint: Blueprint): SettingProblem[] =>
  findSettingProblems(blueprint).filter(({ isHarmless }) => isHarmless !== true);

export const findIdleSettings = (blueprint: Blueprint): SettingProblem[] =>
  findSettingProblems(blueprint).filter(({ isHarmless }) => isHarmless === true);

/** Without positions in lists, which change when another entry is added. */
const describeProblem = ({ path, site, message }: SettingProblem): string =>
  `${site === undefined ? "" : `site ${site}, `}\`${path.filter((part) => typeof part === "string").join(".")}\`: ${message}`;

/**
 * A cluster keeps the refused settings that it has, and gets no others.
 * @param known the stored blueprints: the newest one, and what `nonet.yaml` said last, which a command may have overridden
 * @throws OpsError `bad_config`
 */
export function refuseNewSettings(blueprint: Blueprint, ...known: readonly (Blueprint | undefined)[]): void {
  const before = known
    .flatMap((stored) => (stored === undefined ? [] : findRefusedSettings(stored)))
    .map(describeProblem);
  const added = findRefusedSettings(blueprint)
    .map(describeProblem)
    .find((problem) => !before.includes(problem));
  if (added === undefined) return;
  throw new OpsError({
    code: "bad_config",
    message: endSentence(`Cluster ${blueprint.name}, ${added}`),
    state: "Its blueprint was not saved.",
    hint: "Correct it in nonet.yaml.",
  });
}
