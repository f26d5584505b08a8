import { machineOwner } from "./state-dir.ts";

/** Says who has no right to read a file or folder of the configuration, and what helps; `undefined` for any other error. */
export function explainDenied(path: string, cause: unknown): string | undefined {
  if (!(cause instanceof Error && "code" in cause && cause.code === "EACCES")) return undefined;
  const remedy = `chmod a+r ${path}, and chmod a+x for the folders above it; for the service, nonet service install does both`;
  return `The user ${machineOwner} has no read permission. Run ${remedy}. If the path is a link, replace it with the file itself.`;
}
