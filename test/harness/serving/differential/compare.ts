import { intendedDifferences, intendedWithApache } from "./intended.ts";
import type { VisitRecord } from "./recorder.ts";

export interface ServingDifference {
  /** `runs`, `end`, `status`, `body`, `header:NAME`, `php:VARIABLE`, `event:NAME` or `trouble`. */
  readonly code: string;
  readonly seed: number;
  readonly scene: string;
  readonly plain: string | undefined;
  readonly nonet: string | undefined;
  /** The set-up, the request, and what PHP was to send. */
  readonly input: object;
}

/** The codes of what differs unintentionally. After a missed event, or another end or status, the details follow from that. */
export function listDifferingCodes(
  plain: VisitRecord["values"],
  nonet: VisitRecord["values"],
  hasApache: boolean,
): string[] {
  const intended = [...intendedDifferences, ...(hasApache ? intendedWithApache : [])];
  const differing = Object.keys({ ...plain, ...nonet }).filter(
    (code) =>
      plain[code] !== nonet[code] &&
      !intended.some(({ codes, applies }) => codes.test(code) && (applies?.(plain, nonet) ?? true)),
  );
  const causes = differing.filter((code) => /^(?:event:.*|end|status|runs)$/.test(code));
  return causes.length > 0 ? causes : differing;
}

const shorten = (_: string, value: unknown): unknown =>
  typeof value === "string" && value.length > 100 ? `${value.slice(0, 30)}… (${value.length})` : value;

export const formatDifference = ({ code, seed, scene, plain, nonet, input }: ServingDifference): string =>
  `${code} in ${scene} of seed ${seed}: plain ${plain?.slice(0, 200) ?? "(none)"}, Nonet ${nonet?.slice(0, 200) ?? "(none)"}; ${JSON.stringify(input, shorten)}`;
