import { judgedRows } from "../agency/judged-rows.ts";
import type { PlacedRow } from "./row.ts";
import { agency, plans } from "./rows/agency.ts";
import { alerts } from "./rows/alerts.ts";
import { booked } from "./rows/booked.ts";
import { databases } from "./rows/databases.ts";
import { failovers } from "./rows/failovers.ts";
import { load } from "./rows/load.ts";
import { maintenance } from "./rows/maintenance.ts";
import { own } from "./rows/own.ts";
import { regions } from "./rows/regions.ts";
import { setUp } from "./rows/set-up.ts";
import { sites } from "./rows/sites.ts";
import { storage } from "./rows/storage.ts";

/** All that the release check plays, in its order. */
export const sections = [
  setUp,
  agency,
  booked,
  alerts,
  failovers,
  databases,
  load,
  maintenance,
  plans,
  sites,
  regions,
  storage,
  own,
];

export const rows: readonly PlacedRow[] = sections.flatMap((section) =>
  section.rows.map((row) => ({
    ...row,
    lab: section.lab,
    ...(row.name in judgedRows && { trials: [...(row.trials ?? []), "judged-rows"] }),
  })),
);
