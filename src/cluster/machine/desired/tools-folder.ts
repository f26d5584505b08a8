/** The folder in which Nonet installs its own programs on a node. */
export const toolsFolder = "/usr/lib/nonet";
