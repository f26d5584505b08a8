/** Which Nonet runs. */
export interface Release {
  readonly version: string;
  /** `null` if it was built from files without their history. */
  readonly commit: string | null;
}

/** `0.2.0 (commit 1a2b3c4d)` */
export const formatRelease = ({ version, commit }: Release): string => `${version} (commit ${commit ?? "unknown"})`;
