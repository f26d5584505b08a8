/** Words that released trials took, by the trial, and the rows that are played for them. New commands name the rows. */
const deprecatedWords: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  "bad-day": { check: ["closing-check"] },
  "busy-site": {
    database: ["db-planned-move"],
    balancer: ["lb-planned-move"],
    storage: ["nfs-planned-move"],
  },
  drill: { cards: ["drill-planned"] },
  faults: {
    "hang-nfs": ["active-nfs-power-cut"],
    "hang-web": ["web-stopped"],
    "host-nfs": ["active-nfs-power-cut"],
    "host-lb": ["active-lb-power-cut"],
    "vlan-nfs": ["active-nfs-power-cut"],
    "two-nights": ["standby-db-power", "active-db-power-cut"],
  },
  rollout: {
    "broken-mariadb": ["broken-settings"],
    "broken-nginx": ["broken-settings"],
    "broken-frr": ["broken-settings"],
    "broken-php": ["broken-settings"],
  },
  sale: { book: ["sale"], return: ["sale"] },
};

/** The names of the rows that took the place of a word; none if it is not deprecated. */
export const findSuccessors = (trial: string, word: string): readonly string[] =>
  new Map(Object.entries(deprecatedWords[trial] ?? {})).get(word) ?? [];
