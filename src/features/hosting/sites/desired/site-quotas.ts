import type { Blueprint } from "../../../../core/cluster/blueprint.ts";
import type { Stage } from "../../../../core/cluster/converge.ts";
import { listServedSites } from "../../../../core/settings/served-site.ts";
import { readNodeProgram } from "../../../../core/cluster/node-program.ts";
import { siteSharesState } from "../../../../cluster/storage/ops/facts/site-shares.ts";
import { fileItem } from "../../../../cluster/machine/ops/file.ts";
import { directoryItem } from "../../../../cluster/machine/ops/paths.ts";
import { timerItems, unitPath } from "../../../../cluster/machine/desired/units.ts";
import { toolsFolder } from "../../../../cluster/machine/desired/tools-folder.ts";

type SiteSettings = Pick<Blueprint, "site" | "sites">;

const program = `${toolsFolder}/limit_sites`;
const quotaFile = "/etc/nonet/site-shares";

/** A file system that all sites write to. */
interface SharedDisk {
  readonly folder: string;
  /** Fixed quotas in MB, by site. */
  readonly quotas?: ReadonlyMap<string, number | undefined>;
  /** Lines for the `[Unit]` section. */
  readonly conditions?: readonly string[];
}

function listQuotaStages(blueprint: SiteSettings, { folder, quotas, conditions = [] }: SharedDisk): Stage[] {
  // The single site needs a quota only beside others.
  const sites = blueprint.sites.length === 0 ? [] : listServedSites(blueprint);
  const quotaLines = sites.map(({ key, name, uid }) => `${name} ${uid} ${quotas?.get(key) ?? 0}\n`);
  const timer = timerItems("nonet-limit-sites", {
    description: "Keep each site from filling the storage of all",
    Unit: [
      "# A node that was set up by an earlier version gets it with the next build.",
      "ConditionPathExists=/usr/sbin/setquota",
      ...conditions,
    ],
    Service: [`ExecStart=${program} ${folder} ${quotaFile} ${siteSharesState}`, "LogLevelMax=notice"],
    Timer: ["OnCalendar=*:*:30"],
  });
  const items = [
    directoryItem(toolsFolder),
    directoryItem("/etc/nonet"),
    fileItem(program, readNodeProgram("cluster/storage/programs/limit_sites.sh"), { mode: "0755" }),
    fileItem(quotaFile, quotaLines.join("")),
    ...timer.files,
  ];
  return [
    { name: "shares of sites", items },
    { name: "limits of sites", items: [timer.running] },
  ];
}

/**
 * Storage quotas of the sites. Both storage nodes get them, and the active one enforces them. They also cover inodes, of
 * which the storage has 260,000 per GB, or 65,000 if an earlier version of Nonet formatted it.
 */
export function siteQuotaStages(blueprint: SiteSettings, folder: string): Stage[] {
  const quotas = new Map(blueprint.sites.map(({ name, storageMb }) => [name, storageMb]));
  return listQuotaStages(blueprint, { folder, quotas });
}

/** Quotas on a web server's own disk, where sites have their home folders and temporary files. */
export const webQuotaStages = (blueprint: SiteSettings): Stage[] => [
  // The package's service for NFS clients would start rpcbind. An empty unit is masked.
  { name: "quota tools", items: [fileItem(unitPath("quotarpc.service"), "")] },
  // The root file system of a container is its host's business.
  ...listQuotaStages(blueprint, { folder: "/", conditions: ["ConditionVirtualization=!container"] }),
];
