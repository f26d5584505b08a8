import type { Cluster } from "../../../../core/cluster/cluster.ts";
import type { Stage } from "../../../../core/cluster/converge.ts";
import { quote } from "../../../../core/cluster/shell.ts";
import { completeSite, isWordPressCron, type CompleteSite } from "../../../../core/settings/site-app.ts";
import { fileItem } from "../../../../cluster/machine/ops/file.ts";
import { absentItem } from "../../../../cluster/machine/ops/paths.ts";
import { ownFiles, servedCode, locateSiteProgram } from "../ops/site-folders.ts";
import { unitItem } from "../../../../cluster/machine/ops/systemd.ts";

const cronFile = "/etc/cron.d/nonet-sites";
const cronHeader = `# Written by Nonet: jobs of hosted sites
MAILTO=""
PATH=/usr/sbin:/usr/bin:/sbin:/bin
`;
const everyMinute = "* * * * *";

/** Cron jobs and workers of hosted sites, on web servers. */
export function siteJobStages({ blueprint: { sites, isSealed = false } }: Cluster): Stage[] {
  if (sites.length === 0 || isSealed) return [{ name: "jobs of sites", items: [absentItem(cronFile)] }];

  // Removes the upload markers that sshd sets at an SFTP login, once they have expired.
  const expireUploadMarkers = formatCronLine(everyMinute, [locateSiteProgram("mark_uploads.sh")]);
  const siteLines = sites.map(completeSite).flatMap((site) => [...listJobLines(site), ...listWorkerLines(site)]);
  const crontab = [cronHeader, expireUploadMarkers, ...siteLines].join("");
  return [
    { name: "jobs of sites", items: [fileItem(cronFile, crontab)] },
    { name: "cron", items: [unitItem("cron.service")] },
  ];
}

/** Crontab lines for the jobs of a site. Every web server starts each job, and only one of them runs it. */
function listJobLines(site: CompleteSite): string[] {
  const formatJob = (id: string, schedule: string, run: readonly string[]) =>
    formatCronLine(schedule, [locateSiteProgram("run_once.sh"), site.name, id, servedCode(site), ...run]);

  // wp-cron.php alone would reach no site of a network.
  const networkCron = ["php", locateSiteProgram("run_wordpress_cron.php")];
  const jobs = site.cron.map(({ schedule, run }, index) =>
    formatJob(`job${index + 1}`, schedule, isWordPressCron(run) ? networkCron : run),
  );
  if (site.source !== undefined || site.server === "apache") return jobs;

  // Folders that .htaccess protected at another host stay protected. Uploads and plugins can add more at any time.
  const closeFolders = ["php", locateSiteProgram("close_folders.php"), `${ownFiles(site)}/${site.documentRoot}`];
  return [...jobs, formatJob("closed", "*/5 * * * *", closeFolders)];
}

/** Crontab lines that start missing workers every minute, which also covers new and rebooted web servers. */
function listWorkerLines(site: CompleteSite): string[] {
  const formatWorker = (id: string, run: readonly string[]) =>
    formatCronLine(everyMinute, [locateSiteProgram("keep_worker.sh"), site.name, id, servedCode(site), ...run]);

  return site.workers.flatMap(({ run, count }, worker) =>
    Array.from({ length: count }, (_, instance) => formatWorker(`${worker + 1}-${instance + 1}`, run)),
  );
}

function formatCronLine(schedule: string, words: readonly string[]): string {
  // In a crontab, an unescaped percent sign ends the command.
  const command = words.map(quote).join(" ").replaceAll("%", "\\%");
  return `${schedule} root ${command}\n`;
}
