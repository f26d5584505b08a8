import type { Card, CardQuestion, CardStep } from "#core/cards/card.ts";
import { lag } from "./sample-pictures.ts";
import type { Plain } from "#core/util/text.ts";

const now = 200_000;

const emptyCard: Card = {
  title: "/cluster build prod",
  state: "done",
  verdict: "",
  nextStep: null,
  facts: [["run", "1f6f2f0c-1111-4222-8333-444444444444, started by alice"]],
  checklist: [],
  question: null,
  table: null,
  text: null,
  diff: [],
  picture: null,
  actions: [],
  startedAt: 0,
  endedAt: null,
  expectedEndAt: null,
};

/** A question that is one sentence, unless `parts` say more. */
export const sampleQuestion = (text: string, parts: Partial<Plain<CardQuestion>> = {}): Plain<CardQuestion> => ({
  id: "1",
  text,
  effect: text,
  fields: [],
  notes: "",
  changes: [],
  details: [],
  approveWith: "yes",
  ...parts,
});

const step = (title: string, parts: Partial<CardStep>): CardStep => ({
  title,
  state: "done",
  sentence: "",
  startedAt: 0,
  endedAt: 1400,
  usualMs: null,
  ...parts,
});

const waiting = { state: "waiting", startedAt: null, endedAt: null } as const;

/** One card of each kind, as of `now`. */
export const cards = {
  now,
  asked: {
    ...emptyCard,
    state: "asking",
    facts: [...emptyCard.facts, ["plan", "2 machines to create, 1 to delete"], ["price", "$216.00 a month"]],
    diff: ["+ create db1 (prod-db1)", "- delete db3 (prod-db3)", "~ db2: nginx conf: workers 2 → 4"],
    question: sampleQuestion("Build prod? Needs approval from both bob and carol. Type “prod” to confirm.", {
      effect: "Build prod?",
      fields: [["Approver", "both bob and carol"]],
      notes: "Type “prod” to confirm.",
      changes: ["Delete db3, with all disks"],
      details: ["+ create db1", "- delete db3"],
      approveWith: "prod",
    }),
    actions: [
      { id: "approve:1f6f2f0c:00", label: "Approve", style: "primary", fields: [] },
      { id: "refuse:1f6f2f0c:00", label: "Reject", style: "danger", fields: [] },
      { id: "plan:1f6f2f0c:00", label: "Show full plan", style: "plain", fields: [] },
    ],
  },
  running: {
    ...emptyCard,
    state: "running",
    nextStep: "No action is needed.",
    checklist: [
      ...Array.from({ length: 13 }, (_, index) => step(`Step ${index + 1}`, { sentence: "done" })),
      step("Boot db2", {
        state: "running",
        sentence: "waiting for it to answer",
        startedAt: now - 43_000,
        endedAt: null,
        usualMs: 48_000,
      }),
      ...Array.from({ length: 17 }, (_, index) => step(`Step ${index + 15}`, waiting)),
    ],
    actions: [{ id: "cancel:1f6f2f0c:", label: "Cancel", style: "danger", fields: [] }],
  },
  failed: {
    ...emptyCard,
    state: "failed",
    verdict: "db2: mariadb did not start. Nothing else was changed.",
    nextStep: "Next step for alice: Look at its log.",
    checklist: [
      step("Boot db1", { sentence: "it answers" }),
      step("Start mariadb", { state: "failed", sentence: "db2: mariadb did not start", endedAt: 65_000 }),
    ],
    text: "[Note] plugin 'InnoDB'\n[ERROR] `ibdata1` is *locked*\n",
    endedAt: 187_000,
  },
  status: {
    ...emptyCard,
    title: "/cluster status prod",
    verdict: "consistent",
    facts: [],
    table: {
      columns: ["node", "state"],
      rows: [
        ["db1", "up"],
        ["web1", "<!channel> unreachable"],
      ],
    },
    startedAt: null,
  },
  /** A table that is wider than any screen. */
  wide: {
    ...emptyCard,
    title: "/cluster status prod",
    verdict: "consistent",
    facts: [],
    table: {
      columns: ["what", "Linode", "Pacemaker", "the nodes", "the network", "verdict"],
      rows: [
        ["lb address 198.18.0.18", "lb1, shared with lb2", "lb1", "lb1", "lb1", "consistent"],
        ["nfs1", "running", "–", `up; all services active${"; holds 10.10.0.30".repeat(12)}`, "", "consistent"],
      ],
    },
    startedAt: null,
  },
  /** All that a card can have. */
  full: {
    ...emptyCard,
    title: "/cluster scale prod",
    state: "asking",
    nextStep: "Open the full plan before you approve.",
    facts: [...emptyCard.facts, ["evidence", "as seen at noon"]],
    checklist: [step("Plan", { state: "failed", sentence: "was another one" })],
    question: sampleQuestion("Creates web3. Needs approval from bob.", {
      effect: "Creates web3.",
      fields: [["Approver", "bob"]],
      changes: ["db1, db2: opens MariaDB to web3"],
    }),
    diff: ["+ create web3"],
    table: { columns: ["node", "state"], rows: [["web3", "new"]] },
    text: "output",
    picture: lag,
    actions: [
      { id: "plan:1f6f2f0c:00", label: "Show full plan", style: "primary", fields: [] },
      { id: "approve:1f6f2f0c:00", label: "Approve", style: "primary", fields: [] },
    ],
  },
  answer: { ...emptyCard, title: "/lock prod", verdict: "prod is locked.", facts: [], startedAt: null },
} satisfies Record<string, Card | number>;
