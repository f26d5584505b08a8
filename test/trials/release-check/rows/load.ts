import {
  askForCapacity,
  hangNeighbour,
  sendBurst,
  sendCrowd,
  sendRush,
  useUpConnections,
} from "../../scenarios/overload.ts";
import { breakSite, sickenServer, sicknesses } from "../../scenarios/sick-server.ts";
import { withSlowPage } from "../../scenarios/visitors.ts";
import type { Section } from "../row.ts";

export const load: Section = {
  title: "Busy sites",
  lab: "updated",
  rows: [
    {
      name: "burst",
      happens: "ten seconds of work arrive at once",
      holds: "all are served",
      minutes: 0.5,
      play: withSlowPage(sendBurst),
      trials: ["busy-site"],
    },
    {
      name: "gallery",
      happens: "one client asks for 300 slow pages",
      holds: "others wait only for the next free worker",
      minutes: 0.5,
      play: withSlowPage((lab) => sendCrowd(lab, { pages: 300, atOnce: 100, ms: 1000 })),
      trials: ["busy-site"],
    },
    {
      name: "rush",
      happens: "five times the capacity",
      holds: "nine tenths of the capacity are served; an alert comes",
      minutes: 1.5,
      play: withSlowPage(sendRush),
      trials: ["busy-site"],
    },
    {
      name: "scarce-workers",
      happens: "a site uses most of its workers",
      holds: "`/cluster capacity` names them",
      minutes: 2.5,
      play: withSlowPage(askForCapacity),
      trials: ["busy-site"],
      isOnRequest: true,
    },
    {
      name: "neighbour",
      happens: "one site's pages take 30 s",
      holds: "the other site is served",
      minutes: 2,
      play: withSlowPage(hangNeighbour),
      trials: ["busy-site"],
    },
    {
      name: "connections",
      happens: "a site uses up its database connections",
      holds: "the other site is served",
      minutes: 0.5,
      play: withSlowPage(useUpConnections),
      trials: ["busy-site"],
    },
    {
      name: "broken-site",
      happens: "every page of a site fails",
      holds: "an alert in 30 s; no web server is ejected",
      minutes: 0.5,
      play: withSlowPage(breakSite),
      trials: ["busy-site"],
    },
    {
      name: "web-stopped",
      happens: "PHP hangs on one web server",
      holds: "it is ejected in 10 s, and returns",
      minutes: 1,
      play: withSlowPage((lab) => sickenServer(lab, sicknesses.stopped)),
      trials: ["busy-site"],
    },
    {
      name: "web-failing",
      happens: "a web server cannot reach the database",
      holds: "it is ejected in 10 s, and returns",
      minutes: 1,
      play: withSlowPage((lab) => sickenServer(lab, sicknesses.failing)),
      trials: ["busy-site"],
    },
    {
      name: "web-off",
      happens: "a web server loses power",
      holds: "it is ejected in 10 s, and returns",
      minutes: 1,
      play: withSlowPage((lab) => sickenServer(lab, sicknesses.off)),
      trials: ["busy-site", "faults"],
    },
  ],
};
