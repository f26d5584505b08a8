import type { Blueprint } from "#core/cluster/cluster.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import { CertificateSettings } from "#core/settings/certificates.ts";
import { NewDomain } from "#core/settings/domain.ts";
import { HostedSite, SiteName } from "#core/settings/hosted-site.ts";
import { keepSwitchedOn, parseAnswer, parseYesOrNo, splitList } from "./answers.ts";
import type { ClusterChoices } from "./choices.ts";
import type { Interview } from "./interview.ts";

/** The site that `nonet init` wrote: the first, while it has only a name and domains. Release 0.4.0 gave it `editable: true`. */
export function findFirstSite(sites: readonly HostedSite[]): HostedSite | undefined {
  const isBare = (site: HostedSite) => deepEqual(site, HostedSite.parse({ name: site.name, domains: site.domains }));
  return sites.find(({ editable }) => editable === true) ?? sites.slice(0, 1).find(isBare);
}

/** Asks for the domains of the cluster's first site. Those that other sites have are served already, and left out. */
export async function askDomains(interview: Interview, { site, sites }: Blueprint): Promise<string[]> {
  const own = site.domains.length > 0 ? site : findFirstSite(sites);
  const domains = await interview.ask({
    name: "--domain",
    text: `Domain of the site${own === undefined ? ", or Enter for none yet" : ""}`,
    usual: own?.domains.join(" ") ?? "",
    check: (answer) => splitList(answer).map((typed) => parseAnswer(NewDomain, typed)),
  });
  const ofOthers = sites.filter((other) => other !== own).flatMap((other) => other.domains);
  return [...new Set(domains)].filter((domain) => !ofOthers.includes(domain));
}

/** `shop` for shop.example.org and for www.shop.org; `site1` where the domain gives no free and readable name. */
export function nameSite(domain: string, others: readonly { readonly name: string }[]): string {
  const [label = ""] = domain.replace(/^www\./, "").split(".");
  let name = label.startsWith("xn--") ? "" : label.replaceAll("-", "").slice(0, 16);
  const isFree = () => SiteName.safeParse(name).success && others.every((other) => other.name !== name);
  for (let number = 1; !isFree(); number += 1) name = `site${number}`;
  return name;
}

/** Asks for consent to the terms of a certificate authority, unless the file has it. Neither answer is given for people. */
export function askCertificates(interview: Interview, blueprint: Blueprint): Promise<ClusterChoices["certificates"]> {
  const isOn = blueprint.certificates !== undefined;
  const inFile = isOn ? "yes" : blueprint.declined?.includes("certificates") === true ? "no" : undefined;
  return interview.ask({
    name: "--certificates",
    text: "Accept Let's Encrypt's terms and order certificates (yes or no)",
    explanation:
      "Browsers warn of a site without a trusted certificate. Let's Encrypt issues them for free, and Nonet renews them. Its terms: https://letsencrypt.org/repository/",
    usual: inFile,
    isDerived: isOn,
    check(answer) {
      if (answer === blueprint.certificates?.directory) return undefined;
      if (isOn) return keepSwitchedOn("certificates", answer);
      if (answer.includes("://")) return { directory: parseAnswer(CertificateSettings.shape.directory, answer) };
      return parseYesOrNo(answer) ? {} : false;
    },
  });
}
