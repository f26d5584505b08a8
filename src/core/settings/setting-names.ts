/** Names of settings, separated by white space. A `*` in one stands for any text. */
export const listNames = (text: string): string[] => text.trim().split(/\s+/);

export const matchesName = (pattern: string, name: string): boolean =>
  pattern.includes("*") ? new RegExp(`^${pattern.replaceAll("*", ".*")}$`).test(name) : name === pattern;

export const isAmong = (patterns: readonly string[], name: string): boolean =>
  patterns.some((pattern) => matchesName(pattern, name));

/** Names that nobody may set, by the reason. */
export type ProtectedNames = Readonly<Record<string, readonly string[]>>;

/** Says why a key cannot be set; `undefined` if it matches none of the names. */
export function explainProtection(
  all: ProtectedNames,
  key: string,
  matches = (pattern: string) => matchesName(pattern, key),
): string | undefined {
  const [reason] = Object.entries(all).find(([, patterns]) => patterns.some((pattern) => matches(pattern))) ?? [];
  return reason && `${key} cannot be set, because ${reason}`;
}

/** What is wrong with a setting. */
export interface SettingProblem {
  /** From the cluster on: `["nginx", "lb", "limit_req"]`. */
  readonly path: readonly (string | number)[];
  /** The name of the site that has the setting, where the message does not tell which one it is. */
  readonly site?: string;
  readonly message: string;
  /** It merely does nothing, and gets a warning. Any other is refused. */
  readonly isHarmless?: boolean;
}

/** The problem of a setting, if it has one. Harm comes before a lack of effect. */
export function toProblems(
  path: SettingProblem["path"],
  { harm, noEffect }: Readonly<Record<"harm" | "noEffect", string | undefined>>,
): SettingProblem[] {
  const message = harm ?? noEffect;
  return message === undefined ? [] : [{ path, message, isHarmless: harm === undefined }];
}
