import type { Cluster } from "#core/cluster/cluster.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { hasKeyEnded, listSftpUsers } from "#core/settings/sftp-user.ts";
import { formatDateTime } from "#core/util/format.ts";

/** A line for each SFTP key of a site that has an end. */
export const describeKeyEnds = ({ blueprint }: Cluster, site: HostedSite, now: number): string[] =>
  listSftpUsers(blueprint, site).flatMap((user) =>
    user.until === undefined
      ? []
      : `The SFTP key of ${user.name} for ${site.name} ${hasKeyEnded(user, now) ? "expired" : "expires"} at ${formatDateTime(Date.parse(user.until))}.`,
  );
