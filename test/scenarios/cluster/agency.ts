import { toScenario } from "./agency/case.ts";
import { cases } from "./agency/cases.ts";
import { addAgencySites } from "./agency/sites.ts";
import { addTables } from "./agency/tables.ts";
import type { Section } from "../scenario.ts";
import { requireOk } from "./steps/outcome.ts";

export const agency: Section = {
  title: "An agency's cluster",
  scenarios: [
    {
      name: "agency-sites",
      groups: ["agency"],
      happens: "a WordPress, a Laravel, a site on Apache and a mail relay are added",
      holds: "each site can store rows and files, sign users in and send mail",
      minutes: 4,
      needs: "cluster",
      run: "release",
      isSetUp: true,
      play: requireOk(addAgencySites),
    },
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
