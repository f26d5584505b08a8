import { toScenario } from "./agency/case.ts";
import { cases } from "./agency/cases.ts";
import { addTables } from "./agency/tables.ts";
import type { Section } from "../scenario.ts";
import { requireOk } from "./steps/outcome.ts";

/** The tables come after the faults, whose repairs they would only make slower: each comparison of the databases takes half a minute. */
export const manyTables: Section = {
  title: "Many tables",
  scenarios: [
    {
      name: "agency-tables",
      groups: ["agency"],
      happens: "the cluster gets over 2,000 tables",
      holds: "the nightly backup succeeds",
      minutes: 2,
      needs: "cluster",
      run: "release",
      isSetUp: true,
      play: requireOk(addTables),
    },
  ],
};

export const plans: Section = {
  title: "Runs do only what their plans say",
  scenarios: Object.entries(cases).flatMap(([group, some]) =>
    some.map((played) => toScenario(played, ["judge", group])),
  ),
};
