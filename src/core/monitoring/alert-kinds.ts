import { roles, type Role } from "../cluster/cluster.ts";
import { alertCatalog } from "./alerts/catalog.ts";
import type { AlertDefinition, AlertScope, AlertTrait } from "./alerts/definition.ts";

export type AlertKind = keyof typeof alertCatalog;

/** The kinds whose definition has its own advice, so that a check need not write any. */
export type AdvisedKind = {
  [Kind in AlertKind]: (typeof alertCatalog)[Kind] extends { readonly advice: string } ? Kind : never;
}[AlertKind];

interface KeyParts {
  readonly role: Role;
  readonly node: string;
  readonly site: string;
  /** What else tells two alerts of a kind apart: a path, a unit, a service of Nagios. */
  readonly detail: string;
}

/** What an alert is about. Code decides by these fields, never by the words of the key. */
export interface AlertSubject<Kind extends AlertKind = AlertKind> extends Partial<KeyParts> {
  readonly kind: Kind;
  /** Unique in its cluster; words from the general to the specific: `disk web1 /var`. */
  readonly key: string;
}

type Placeholders<Pattern> = Pattern extends `${string}{${infer Name extends keyof KeyParts}}${infer Rest}`
  ? Name | Placeholders<Rest>
  : never;
/** The parts that the key of this kind needs, and any others. */
export type PartsOf<Kind extends AlertKind> = Pick<KeyParts, Placeholders<(typeof alertCatalog)[Kind]["key"]>> &
  Partial<KeyParts>;

type OfKind = Pick<AlertSubject, "kind">;

export const alertKinds = Object.keys(alertCatalog) as readonly AlertKind[];

export const findDefinition = ({ kind }: OfKind): AlertDefinition => alertCatalog[kind];

export const findScope = (alert: OfKind): AlertScope => findDefinition(alert).scope;

export const hasTrait = (alert: OfKind, trait: AlertTrait): boolean =>
  findDefinition(alert).traits?.includes(trait) === true;

/** Whether an alert says that a role does not work as it should, or that a whole region does not. */
export const isAboutRoles = (alert: OfKind): boolean => findScope(alert) === "role" || alert.kind === "region";

const placeholder = /\{(\w+)\}/g;

/** Replaces the placeholders in a key, a text or a command of a definition. */
export const fillPlaceholders = (pattern: string, parts: Readonly<Record<string, string | undefined>>): string =>
  pattern.replaceAll(placeholder, (_, name: string) => parts[name] ?? name);

/** Derives the key of an alert, and the role from its node. */
export const identifyAlert = <Kind extends AlertKind>(kind: Kind, parts: PartsOf<Kind>): AlertSubject<Kind> =>
  addRole({ kind, key: fillPlaceholders(alertCatalog[kind].key, { ...parts }), ...parts });

function addRole<Kind extends AlertKind>(subject: AlertSubject<Kind>): AlertSubject<Kind> {
  const role =
    subject.role ?? findDefinition(subject).role ?? roles.find((one) => one === subject.node?.replace(/\d+$/, ""));
  return role === undefined ? subject : { ...subject, role };
}

const partPatterns = { role: roles.join("|"), node: "\\S+", site: "\\S+", detail: ".+" };
const countFixedLetters = (kind: AlertKind): number => alertCatalog[kind].key.replaceAll(placeholder, "").length;
/** If two patterns fit a key, the one with more fixed letters is meant: `clock bot`, and not `clock {node}`. */
const keyPatterns = alertKinds
  .toSorted((a, b) => countFixedLetters(b) - countFixedLetters(a))
  .map((kind) => {
    const toGroup = (_: string, name: keyof KeyParts) => `(?<${name}>${partPatterns[name]})`;
    return { kind, pattern: new RegExp(`^${alertCatalog[kind].key.replaceAll(placeholder, toGroup)}$`) };
  });

/** The inverse of `identifyAlert`, only for keys from the store: those of rounds, past alerts and notices. */
export function parseAlertKey(key: string): AlertSubject {
  const found = keyPatterns.find(({ pattern }) => pattern.test(key));
  return addRole({ kind: found?.kind ?? "other", key, ...found?.pattern.exec(key)?.groups });
}

/** An alert from the store, with what its key says about it. */
export const addSubject = <T extends { readonly key: string }>(stored: T): T & AlertSubject => ({
  ...parseAlertKey(stored.key),
  ...stored,
});
