import { roles, type Role } from "../cluster/cluster.ts";

/** Which alerts share a card. */
export type AlertScope =
  /** A role does not work as it should: all such alerts of the role. */
  | "role"
  /** It may be the cause or a result of that: with the incident of its role if there is one, else like `finding`. */
  | "symptom"
  /** Visitors notice it: with the incident that interrupts them if there is one, else like `finding`. */
  | "visitors"
  /** The same finding on all nodes or sites. */
  | "finding";

interface KindDefinition {
  /** The pattern of its keys. They are public: people mute alerts by their first words. */
  readonly key: string;
  readonly scope: AlertScope;
  /** Where the key names neither a role nor a node. */
  readonly role?: Role;
}

/** Of two patterns that fit the same key, the narrower one comes first. */
const kinds = {
  reach: { key: "reach", scope: "finding" },
  region: { key: "region", scope: "finding" },
  "node gone": { key: "node {node} gone", scope: "role" },
  "node machine": { key: "node {node} machine", scope: "role" },
  "node service": { key: "node {node} service {detail}", scope: "role" },
  "node out": { key: "node {node} out", scope: "role" },
  "handed over": { key: "hand-over {role} {node}", scope: "role" },
  moved: { key: "moved {role}", scope: "role" },
  outage: { key: "outage {role}", scope: "role" },

  "address two": { key: "address {role} two", scope: "role" },
  "address none": { key: "address {role} none", scope: "role" },
  "address answers": { key: "address {role} answers", scope: "role" },
  "address stranger": { key: "address {role} stranger", scope: "role" },
  "address silent": { key: "address {role} silent", scope: "role" },
  "address pacemaker": { key: "address {role} pacemaker", scope: "role" },
  "address views": { key: "address {role} views {detail}", scope: "role" },
  "address route": { key: "address {role} route {node}", scope: "role" },
  "address unrouted": { key: "address {role} unrouted", scope: "role" },

  "database two": { key: "database two", scope: "role", role: "db" },
  "database stray": { key: "database stray", scope: "role", role: "db" },
  "database none": { key: "database none", scope: "role", role: "db" },
  "database views": { key: "database views {detail}", scope: "role", role: "db" },
  "database server": { key: "database server {node}", scope: "role" },
  "database replication": { key: "database replication {node}", scope: "role" },
  "database filtered": { key: "database filtered {node}", scope: "role" },
  "database filter": { key: "database filter {node}", scope: "role" },
  "database errant": { key: "database errant {node}", scope: "role" },
  "database delayed": { key: "database delayed {node}", scope: "role" },
  "database lag": { key: "database lag {node}", scope: "role" },
  "database settings": { key: "database settings {node}", scope: "role" },

  "storage two": { key: "storage two", scope: "role", role: "nfs" },
  "storage none": { key: "storage none", scope: "role", role: "nfs" },
  "storage pacemaker": { key: "storage pacemaker", scope: "role", role: "nfs" },
  "storage views": { key: "storage views {detail}", scope: "role", role: "nfs" },
  "storage apart": { key: "storage apart {node}", scope: "role" },
  "storage disk": { key: "storage disk {node}", scope: "role" },
  "storage differs": { key: "storage differs {node}", scope: "role" },

  "sync waits": { key: "sync {role} waits {node}", scope: "role" },
  "sync copy": { key: "sync {role} copy {node}", scope: "role" },
  "sync record": { key: "sync {role} record", scope: "role" },
  "sync undecided": { key: "sync {role} undecided", scope: "role" },
  "sync fenced": { key: "sync {role} fenced {node}", scope: "role" },
  "sync guard": { key: "sync {role} guard {node}", scope: "role" },

  "pair quorum": { key: "pair {role} quorum {node}", scope: "role" },
  "pair corosync": { key: "pair {role} corosync {node}", scope: "role" },
  "pair votes": { key: "pair {role} votes {node}", scope: "role" },
  "pair unseen": { key: "pair {role} unseen {detail} {node}", scope: "role" },
  "pair aside": { key: "pair {role} aside {node}", scope: "role" },
  "pair banned": { key: "pair {role} banned {node}", scope: "role" },
  "pair unscored": { key: "pair {role} unscored {node}", scope: "role" },

  "fencing failed": { key: "fencing failed {node}", scope: "role" },
  "fencing pending": { key: "fencing pending {node}", scope: "role" },
  "fencing maintenance": { key: "fencing maintenance {role}", scope: "role" },
  "fencing off": { key: "fencing off {role}", scope: "role" },
  "fencing no device": { key: "fencing no device {node}", scope: "role" },
  "resource broken": { key: "actions broken {role} {detail}", scope: "role" },
  "action failed": { key: "actions {detail} {node}", scope: "role" },

  "disk read-only": { key: "disk {node} {detail} read-only", scope: "symptom" },
  "disk inodes": { key: "disk {node} {detail} inodes", scope: "symptom" },
  "disk space": { key: "disk {node} {detail}", scope: "symptom" },
  memory: { key: "memory {node}", scope: "symptom" },
  query: { key: "query {node}", scope: "symptom" },
  oom: { key: "oom {node}", scope: "symptom" },
  units: { key: "units {node}", scope: "symptom" },
  "clock bot": { key: "clock bot", scope: "finding" },
  "clock skew": { key: "clock {node}", scope: "symptom" },
  "clock source": { key: "clock {node} chrony", scope: "finding" },

  "nagios host": { key: "nagios {node}", scope: "symptom" },
  "nagios service": { key: "nagios {node} {detail}", scope: "symptom" },
  "nagios down": { key: "monitoring", scope: "symptom", role: "admin" },
  "nagios unmonitored": { key: "monitoring {node}", scope: "finding" },
  unchecked: { key: "unchecked", scope: "finding" },

  firewall: { key: "firewall {node}", scope: "symptom" },
  drift: { key: "drift", scope: "symptom" },
  "settings invalid": { key: "settings invalid {node}", scope: "symptom" },
  "settings differ": { key: "settings {role} {detail}", scope: "symptom" },
  "variables unsafe": { key: "variables unsafe {node}", scope: "symptom" },
  "variables differ": { key: "variables differ", scope: "symptom", role: "db" },
  "tables keyless": { key: "tables keyless", scope: "finding" },
  "tables ids": { key: "tables ids", scope: "finding" },
  "retired writes": { key: "retired writes", scope: "finding" },
  "comparison differs": { key: "comparison differs", scope: "finding" },
  "comparison incomplete": { key: "comparison incomplete", scope: "finding" },
  "root key": { key: "root-key {node}", scope: "finding" },

  room: { key: "room {role}", scope: "finding" },
  updates: { key: "updates {node}", scope: "finding" },
  restart: { key: "restart {node}", scope: "finding" },
  certificate: { key: "certificate {node} {detail}", scope: "finding" },
  token: { key: "token {detail}", scope: "finding" },
  "maintenance pair": { key: "maintenance pair {role}", scope: "finding" },
  maintenance: { key: "maintenance {node}", scope: "finding" },
  provider: { key: "provider {detail}", scope: "finding" },
  backup: { key: "backup {detail}", scope: "finding" },

  "site down": { key: "site {site} down", scope: "visitors" },
  "site overloaded": { key: "site {site} overloaded", scope: "visitors" },
  "site errors": { key: "site {site} errors", scope: "visitors" },
  pages: { key: "pages {node}", scope: "visitors" },
  "shared certificate": { key: "site-certificate", scope: "finding" },
  "site certificate": { key: "site-certificate {detail}", scope: "finding" },
  share: { key: "share {node} {site}", scope: "finding" },
  mail: { key: "mail {site} {detail}", scope: "finding" },
  load: { key: "load", scope: "finding" },

  /** A stored key that this version does not know. */
  other: { key: "{detail}", scope: "finding" },
} as const satisfies Record<string, KindDefinition>;

export type AlertKind = keyof typeof kinds;

interface KeyParts {
  readonly role: Role;
  readonly node: string;
  readonly site: string;
  /** What else tells two alerts of a kind apart: a path, a unit, a service of Nagios. */
  readonly detail: string;
}

/** What an alert is about. Code decides by these fields, never by the words of the key. */
export interface AlertSubject extends Partial<KeyParts> {
  readonly kind: AlertKind;
  /** Unique in its cluster; words from the general to the specific: `disk web1 /var`. */
  readonly key: string;
}

type Placeholders<Pattern> = Pattern extends `${string}{${infer Name extends keyof KeyParts}}${infer Rest}`
  ? Name | Placeholders<Rest>
  : never;
type PartsOf<Kind extends AlertKind> = Pick<KeyParts, Placeholders<(typeof kinds)[Kind]["key"]>> & Partial<KeyParts>;

const placeholder = /\{(\w+)\}/g;

/** Derives the key of an alert, and the role from its node. */
export function identifyAlert<Kind extends AlertKind>(kind: Kind, parts: PartsOf<Kind>): AlertSubject {
  const given: Partial<KeyParts> = parts;
  const key = kinds[kind].key.replaceAll(placeholder, (_, name: keyof KeyParts) => given[name] ?? "");
  return addRole({ kind, key, ...given });
}

function addRole(subject: AlertSubject): AlertSubject {
  const definition: KindDefinition = kinds[subject.kind];
  const role = subject.role ?? definition.role ?? roles.find((one) => one === subject.node?.replace(/\d+$/, ""));
  return role === undefined ? subject : { ...subject, role };
}

const partPatterns = { role: roles.join("|"), node: "\\S+", site: "\\S+", detail: ".+" };
const keyPatterns = Object.entries(kinds).map(([kind, { key }]) => {
  const source = key.replaceAll(placeholder, (_, name: keyof KeyParts) => `(?<${name}>${partPatterns[name]})`);
  return { kind: kind as AlertKind, pattern: new RegExp(`^${source}$`) };
});

/** The inverse of `identifyAlert`, for what is stored with its key alone: findings, rounds and notices. */
export function parseAlertKey(key: string): AlertSubject {
  const found = keyPatterns.find(({ pattern }) => pattern.test(key));
  return addRole({ kind: found?.kind ?? "other", key, ...found?.pattern.exec(key)?.groups });
}

export const findScope = ({ kind }: Pick<AlertSubject, "kind">): AlertScope => kinds[kind].scope;

/** Whether an alert says that a role does not work as it should, or that a whole region does not. */
export const isAboutRoles = (alert: Pick<AlertSubject, "kind">): boolean =>
  findScope(alert) === "role" || alert.kind === "region";

export const listKinds = (scope: AlertScope): AlertKind[] =>
  keyPatterns.filter((one) => findScope(one) === scope).map(({ kind }) => kind);
