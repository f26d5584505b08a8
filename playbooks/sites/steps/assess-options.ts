/** What a change of each option of a site means, and who has to approve it. */
import { isHugeNetwork, parseCidr } from "#cluster/firewall/desired/cidr.ts";
import { findUploadMb } from "#cluster/nginx/desired/own-directives.ts";
import type { Blueprint } from "#core/cluster/cluster.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import { readCommand, type HostedSite } from "#core/settings/hosted-site.ts";
import { countWorkers, describeHostedSite } from "#core/settings/served-site.ts";
import { completeSite, type CompleteSite } from "#core/settings/site-app.ts";
import { listChangedOptions } from "#core/settings/site-option-changes.ts";
import type { SiteOption, SiteOptionName } from "#core/settings/site-option-list.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { whenCacheIsUnsuitable } from "#features/hosting/traffic/checks/cache-advice.ts";
import { listSentences } from "#playbooks/steps/join-text.ts";
import { nameServer } from "./change-server.ts";

/** What is left out takes the careful way: a second person approves, and the check page is compared. So it is for an option without an entry below. */
interface Effect {
  readonly sentences?: readonly string[];
  readonly warnings?: readonly string[];
  /** Whether whoever may give the command may approve it too. It then grants no access, and takes nothing from other sites. */
  readonly isHarmless?: boolean;
  /** Whether visitors may notice it. */
  readonly mayDisrupt?: boolean;
  /** Whether it cannot change what a web server answers for the check page. */
  readonly leavesPages?: boolean;
  /** Whether it counts only from the next deploy on. */
  readonly awaitsDeploy?: boolean;
}

type Assess = (former: CompleteSite, changed: CompleteSite, blueprint: Blueprint) => Effect;

const subtract = <T>(entries: readonly T[] = [], others: readonly T[] = []): T[] =>
  entries.filter((entry) => !others.some((other) => deepEqual(other, entry)));

const forNextDeploy: Assess = () => ({ leavesPages: true, awaitsDeploy: true });

const assessors: Partial<Record<SiteOptionName, Assess>> = {
  domains(former, changed) {
    const dropped = subtract(former.domains, changed.domains);
    const sentences = listSentences(dropped.length > 0 && `${joinWithAnd(dropped)} will no longer be served.`);
    return { sentences, isHarmless: true, mayDisrupt: dropped.length > 0 };
  },
  check: () => ({ isHarmless: true }),
  shared: (former, changed) => ({
    isHarmless: true,
    mayDisrupt: subtract(former.shared, changed.shared).length > 0,
    awaitsDeploy: true,
  }),
  cron: () => ({
    sentences: ["Jobs run with the site's full permissions, and no safety copy is made before they run."],
    mayDisrupt: true,
    leavesPages: true,
  }),
  commands(former, changed) {
    const known = Object.values(former.commands).map(readCommand);
    const declared = Object.entries(changed.commands)
      .map(([name, command]) => ({ name, command: readCommand(command) }))
      .filter(({ command }) => command.risk !== "dataloss" && subtract([command], known).length > 0);
    const warnings = declared.map(
      ({ name, command: { risk } }) =>
        `With the risk “${risk}”, ${name} runs without a safety copy${risk === "reversible" ? ", and without a second person's approval" : ""}.`,
    );
    return { warnings, isHarmless: declared.length === 0, leavesPages: true };
  },
  php: () => ({ isHarmless: true }),
  proxies(former, changed) {
    const added = subtract(changed.proxies, former.proxies);
    const sentence = added.length > 0 && `${joinWithAnd(added)} will be trusted to report any visitor's IP address.`;
    return { sentences: listSentences(sentence), isHarmless: true, leavesPages: true };
  },
  server: (former, changed) => ({
    isHarmless: true,
    mayDisrupt: nameServer(former) !== nameServer(changed),
    leavesPages: nameServer(former) === nameServer(changed),
  }),
  cache: (_former, { cache }) => ({
    warnings: listSentences(cache === true && whenCacheIsUnsuitable),
    isHarmless: true,
    leavesPages: true,
  }),
  app: (_former, { app }) => ({
    sentences: [`Options that you have not set get the defaults of ${app}. The site keeps its files and database.`],
    mayDisrupt: true,
  }),
  repository: (_former, { name, source }) => ({
    warnings: listSentences(
      source !== undefined &&
        `Whoever can push to ${source.git} then decides what code runs in ${name}, with its database and secrets.`,
    ),
    leavesPages: true,
    awaitsDeploy: true,
  }),
  ref: (_former, { source }) => ({
    sentences: listSentences(source !== undefined && `From then on, deploys and pushes make ${source.ref} live.`),
    leavesPages: true,
    awaitsDeploy: true,
  }),
  documentRoot: () => ({ mayDisrupt: true }),
  build: forNextDeploy,
  migrate: forNextDeploy,
  workers: () => ({ leavesPages: true }),
  files(former, changed, blueprint) {
    const added = subtract(changed.files, former.files);
    const people = [...new Set(added.map(({ name }) => name))];
    const networks = [...new Set(added.flatMap(({ from }) => from))];
    const huge = networks.filter((network) => isHugeNetwork(parseCidr(network)));
    const isInCluster = (person: string) => blueprint.files.some(({ name }) => name === person);
    const listPeople = ({ files }: CompleteSite) => [...new Set(files.map(({ name }) => name))];
    const hidden = subtract(listPeople(changed), listPeople(former)).filter(isInCluster);
    const inherited = subtract(listPeople(former), listPeople(changed)).filter(isInCluster);
    const warnings = listSentences(
      added.length > 0 &&
        `${joinWithAnd(people)} can then read and change the files of ${changed.name}, and download its exports with the database.`,
      huge.length > 0 && `The firewall opens SSH to ${joinWithAnd(huge)}, which is a large part of the internet.`,
      hidden.length > 0 && `The cluster-wide SFTP key for ${joinWithAnd(hidden)} no longer gives access to this site.`,
      inherited.length > 0 &&
        `There is also a cluster-wide SFTP key for ${joinWithAnd(inherited)}, which will then give access to this site.`,
    );
    return { warnings, isHarmless: warnings.length === 0, leavesPages: true };
  },
  mailFrom: (_former, changed) => ({
    sentences: [
      `Its mail then comes from ${describeHostedSite(changed).sender}, through the mail relay that all sites share.`,
    ],
    leavesPages: true,
  }),
  mailHourly: (former, changed) => ({
    isHarmless: describeHostedSite(changed).hourlyMails < describeHostedSite(former).hourlyMails,
    leavesPages: true,
  }),
  uploadMb(former, changed, { nginx }) {
    const findLimit = ({ uploadMb }: CompleteSite) => uploadMb ?? findUploadMb(nginx);
    const sentence = `One request can then upload ${findLimit(changed)} MB instead of ${findLimit(former)} MB.`;
    return { sentences: [sentence], isHarmless: findLimit(changed) <= findLimit(former) };
  },
  mainDomain: (_former, { mainDomain }) => ({ isHarmless: true, mayDisrupt: mainDomain !== undefined }),
  phpWorkers(former, changed, { nodes }) {
    const [have, want] = [former, changed].map((site) => countWorkers(site, nodes.web.type));
    const sentence = `Each web server will handle up to ${want} concurrent PHP requests for ${changed.name} (currently ${have}), within the site's share of the memory.`;
    // The number is raised while the site is overloaded, when its check page proves nothing.
    return { sentences: [sentence], isHarmless: true, leavesPages: true };
  },
};

/** Assesses the way to `changed` from each of the descriptions that it replaces. */
export function assessOptions(blueprint: Blueprint, formers: readonly HostedSite[], changed: HostedSite) {
  const effects = formers.flatMap((former) =>
    listChangedOptions(former, changed).map((option): Effect & { readonly option: SiteOption } => ({
      option,
      ...assessors[option.name]?.(completeSite(former), completeSite(changed), blueprint),
    })),
  );
  const listNouns = (isMeant: (effect: Effect) => boolean) => [
    ...new Set(effects.filter(isMeant).map(({ option }) => `the ${option.noun}`)),
  ];
  const movesCode = formers.some(({ source }) => (source === undefined) !== (changed.source === undefined));
  return {
    nouns: listNouns(() => true),
    /** Those whose change needs the approval of another person, although visitors notice nothing. */
    guarded: listNouns(({ isHarmless = false, mayDisrupt = false }) => !isHarmless && !mayDisrupt),
    awaitingDeploy: listNouns(({ awaitsDeploy = false }) => awaitsDeploy),
    mayDisrupt: effects.some(({ mayDisrupt = false }) => mayDisrupt),
    /** Only an empty site can gain or lose its repository, and that has no page to compare. */
    isChecked: !movesCode && effects.some(({ leavesPages = false }) => !leavesPages),
    sentences: [...new Set(effects.flatMap(({ sentences = [] }) => sentences))],
    warnings: [...new Set(effects.flatMap(({ warnings = [] }) => warnings))],
  };
}
