import { toRow } from "../../agency/case.ts";
import { cases } from "../../agency/cases.ts";
import { addAgencySites } from "../../agency/sites.ts";
import { addTables } from "../../agency/tables.ts";
import type { Section } from "../row.ts";

export const agency: Section = {
  title: "An agency's cluster",
  lab: "updated",
  rows: [
    {
      name: "agency-sites",
      happens: "a WordPress, a Laravel, a site on Apache and a mail relay are added",
      holds: "each takes rows, files, sign-ins and mail",
      minutes: 4,
      play: addAgencySites,
      trials: ["agency"],
      isSetUp: true,
    },
    {
      name: "agency-tables",
      happens: "the cluster gets over 2,000 tables",
      holds: "the nightly backup succeeds",
      minutes: 2,
      play: addTables,
      trials: ["agency"],
      isSetUp: true,
    },
  ],
};

export const plans: Section = {
  title: "What the plan says is all that happens",
  lab: "updated",
  rows: Object.entries(cases).flatMap(([group, some]) => some.map((played) => toRow(played, ["judge", group]))),
};
