import { argv } from "node:process";
import { playTrial } from "./release-check/play-trial.ts";

/**
 * `npm run trial -- applications`: WordPress, DokuWiki and phpMyAdmin from Debian's packages, in the lab.
 * `npm run trial -- applications FOLDER [NAME…]`: Laravel and Drupal from their sources, on one machine.
 */
if (argv[2] === undefined) await playTrial("applications", []);
else await import("./applications/from-sources.ts");
