/** Folder in which the programs are installed. */
export const backupTools = "/usr/lib/nonet/backup";
/** Settings file with the address and credentials of a repository. */
export const backupSettings = (kind: string): string => `/etc/nonet/backup/${kind}.json`;
/** Folder with the status of a node's backup jobs: `copies.json`, `logs.json` and `files.json`. */
export const backupState = "/var/lib/nonet/backup";
