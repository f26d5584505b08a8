import { siteUser, type HostedSite } from "../../../src/core/hosted-site.ts";
import { sftpPort } from "../../../src/desired/flows.ts";

/** What people type to bring or fetch files of a site. */
export const sftpCommand = (site: Pick<HostedSite, "name" | "domains">): string =>
  `sftp -P ${sftpPort} ${siteUser(site).name}@${site.domains[0] ?? ""}`;
