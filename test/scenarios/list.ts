import { manyTables, plans } from "./cluster/agency.ts";
import { alerts } from "./cluster/alerts.ts";
import { availability } from "./cluster/availability.ts";
import { basics } from "./cluster/basics.ts";
import { booked } from "./cluster/booked.ts";
import { databases } from "./cluster/databases.ts";
import { drift } from "./cluster/drift.ts";
import { failovers } from "./cluster/failovers.ts";
import { load } from "./cluster/load.ts";
import { maintenance } from "./cluster/maintenance.ts";
import { regions } from "./cluster/regions.ts";
import { setUp } from "./cluster/set-up.ts";
import { sites } from "./cluster/sites.ts";
import { storage } from "./cluster/storage.ts";
import { week } from "./cluster/week.ts";
import type { Scenario, Section } from "./scenario.ts";
import { accounts } from "./standalone/accounts.ts";
import { applicationsFromSources } from "./standalone/applications-from-sources.ts";
import { byHand } from "./standalone/by-hand.ts";
import { capacity } from "./standalone/capacity.ts";
import { certificates } from "./standalone/certificates.ts";
import { dailyLife } from "./standalone/daily-life.ts";
import { debianUpgrade } from "./standalone/debian-upgrade.ts";
import { demo } from "./standalone/demo.ts";
import { firstBoot } from "./standalone/first-boot.ts";
import { freshMachine } from "./standalone/fresh-machine.ts";
import { largeComparison } from "./standalone/large-comparison.ts";
import { largeDatabase } from "./standalone/large-database.ts";
import { manySites } from "./standalone/many-sites.ts";
import { monitoringCost } from "./standalone/monitoring-cost.ts";
import { moveIn } from "./standalone/move-in.ts";
import { neighbours } from "./standalone/neighbours.ts";
import { nemesis, overlappingFaults, randomFaults } from "./standalone/nemesis.ts";
import { newAddress } from "./standalone/new-address.ts";
import { nights } from "./standalone/nights.ts";
import { otherSystem } from "./standalone/other-system.ts";
import { firstDay, quickstart } from "./standalone/quickstart.ts";
import { realStorage } from "./standalone/real-storage.ts";
import { recovery } from "./standalone/recovery.ts";
import { plainServer, reportedFaults } from "./standalone/reported-faults.ts";
import { sequences } from "./standalone/sequences.ts";
import { service } from "./standalone/service.ts";
import { updateDuringRuns } from "./standalone/update-during-runs.ts";
import { serviceUpdate } from "./standalone/service-update.ts";
import { permits, simulatedNights } from "./standalone/simulated-nights.ts";

const standalone: Section = {
  title: "Standalone scenarios",
  scenarios: [
    firstDay,
    plainServer,
    overlappingFaults,
    permits,
    simulatedNights,
    debianUpgrade,
    certificates,
    recovery,
    randomFaults,
    largeDatabase,
    demo,
    firstBoot,
    newAddress,
    otherSystem,
    serviceUpdate,
    realStorage,
    accounts,
    applicationsFromSources,
    byHand,
    capacity,
    dailyLife,
    freshMachine,
    largeComparison,
    manySites,
    monitoringCost,
    moveIn,
    neighbours,
    nemesis,
    nights,
    quickstart,
    reportedFaults,
    sequences,
    service,
    updateDuringRuns,
  ],
};

/** All scenarios, in the order in which they are played. */
export const sections: readonly Section[] = [
  setUp,
  drift,
  basics,
  availability,
  booked,
  alerts,
  failovers,
  databases,
  load,
  maintenance,
  manyTables,
  plans,
  week,
  sites,
  regions,
  storage,
  standalone,
];

export const scenarios: readonly Scenario[] = sections.flatMap((section) => section.scenarios);
