import { findMainDomainProblem } from "./main-domain.ts";
import { sftpUserExample } from "./sftp-user.ts";
import { HostedSite, siteUser } from "./hosted-site.ts";
import { z } from "zod";

/** Sites of one cluster. Their names, UIDs and domains must be unique. */
export const HostedSites = z
  .array(HostedSite)
  .superRefine((sites, context) => {
    const holders = new Map<string | number, HostedSite>();
    for (const [index, site] of sites.entries()) {
      const claims = listClaims(site);
      const rivals = new Set(claims.flatMap((claim) => holders.get(claim) ?? []));
      const conflicts = [...rivals].flatMap((other) => listConflicts(site, other));
      for (const claim of claims) if (!holders.has(claim)) holders.set(claim, site);
      for (const { path, message } of [...listContradictions(site), ...conflicts]) {
        context.addIssue({ code: "custom", path: [index, ...path], message });
      }
    }
  })
  .default([])
  .meta({
    description: "These [sites](sites/add-a-site.md) share the cluster. Each has its own user, database and password.",
    examples: [
      [
        {
          name: "shop",
          domains: ["shop.example.org"],
          editable: true,
          app: "php",
          source: { git: "https://git.example.org/shop.git", ref: "main" },
          documentRoot: "public",
          build: [["php", "composer.phar", "install", "--no-dev"]],
          shared: ["storage/app"],
          settings: "shop.env",
          migrate: [["php", "artisan", "migrate", "--force"]],
          cron: [{ schedule: "*/5 * * * *", run: ["php", "bin/send_mails.php"] }],
          workers: [{ run: ["php", "artisan", "queue:work"], count: 2 }],
          php: { memory_limit: "256M" },
          commands: { "clear-cache": { run: ["php", "artisan", "cache:clear"], risk: "reversible" } },
          files: [{ ...sftpUserExample, until: "2030-01-01T00:00:00Z" }],
          storageMb: 10_240,
          check: "/up",
          mail: { from: "shop@example.org", hourly: 200 },
          cache: true,
          proxies: ["cloudflare"],
          uploadMb: 256,
          mainDomain: "shop.example.org",
          phpWorkers: 20,
          server: "apache",
        },
      ],
    ],
  });

/** What no two sites may share: the UID, which follows from the name, and the domains. */
export const listClaims = (site: HostedSite): (string | number)[] => [
  siteUser(site).number,
  ...site.domains.map((domain) => domain.toLowerCase()),
];

/** Validation error, with a path relative to the site. */
interface SiteIssue {
  readonly path: readonly (string | number)[];
  readonly message: string;
}

/** Keys of one site that do not fit together. */
export function listContradictions(site: HostedSite): SiteIssue[] {
  const issues: SiteIssue[] = [];
  if (site.source === undefined && site.settings !== undefined) {
    issues.push({ path: ["settings"], message: "a site without a repository keeps its .env with its uploaded files" });
  }
  const message = findMainDomainProblem(site);
  if (message !== undefined) issues.push({ path: ["mainDomain"], message });
  return issues;
}

/** The other site is not named, because whoever reads this may have a role for one site only. */
function listConflicts(site: HostedSite, other: HostedSite): SiteIssue[] {
  const issues: SiteIssue[] = [];

  if (other.name === site.name) {
    issues.push({ path: ["name"], message: `two sites are named ${site.name}` });
  } else if (siteUser(other).number === siteUser(site).number) {
    const message = "its Linux user would get the same UID as that of another site; choose another name";
    issues.push({ path: ["name"], message });
  }

  const takenDomains = new Set(other.domains.map((domain) => domain.toLowerCase()));
  for (const [index, domain] of site.domains.entries()) {
    if (!takenDomains.has(domain.toLowerCase())) continue;
    issues.push({ path: ["domains", index], message: `${domain} is already a domain of another site` });
  }
  return issues;
}
