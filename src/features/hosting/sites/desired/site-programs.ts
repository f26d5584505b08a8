import { readNodeProgram } from "../../../../core/cluster/node-program.ts";
import type { DesiredItem } from "../../../../core/cluster/operation.ts";
import { exactDumpFolder } from "../ops/exact-dump.ts";
import { locateSiteProgram, sitePrograms } from "../ops/site-folders.ts";
import { switchDatabaseFolder } from "../ops/switch-database.ts";
import { sessionSettings } from "../../../../cluster/database/ops/session-settings.ts";
import { fileItem } from "../../../../cluster/machine/ops/file.ts";
import { directoryItem } from "../../../../cluster/machine/ops/paths.ts";
import { toolsFolder } from "../../../../cluster/machine/desired/tools-folder.ts";

/** The program that dumps, loads and compares databases. Sites run it too, so everybody may read it. */
export const exactDumpItems: readonly DesiredItem[] = [
  directoryItem(exactDumpFolder),
  fileItem(`${exactDumpFolder}/__main__.py`, readNodeProgram("cluster/database/programs/exact_dump/__main__.py")),
];

/** All programs with which a web server builds, imports and runs sites. */
export const siteProgramItems: readonly DesiredItem[] = [
  ...exactDumpItems,
  directoryItem(switchDatabaseFolder),
  fileItem(
    `${switchDatabaseFolder}/__main__.py`,
    readNodeProgram("features/hosting/sites/programs/switch_database/__main__.py"),
  ),
  fileItem(`${toolsFolder}/session_settings.sql`, sessionSettings),
  fileItem(`${toolsFolder}/watch_progress.py`, readNodeProgram("cluster/machine/programs/watch_progress.py")),
  ...sitePrograms.map(({ file, source }) =>
    fileItem(locateSiteProgram(file), readNodeProgram(source), {
      mode: file.endsWith(".sh") ? "0755" : "0644",
    }),
  ),
];
