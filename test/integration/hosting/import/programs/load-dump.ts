import { spawnSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inbox, portOfDatabase, programs, siteEnvironment } from "./old-host.ts";

/** Runs PHP as the site's own account, with the functions that read and load a dump. */
function runPhp(code: string, dump: string | Buffer, given: object) {
  const work = join(inbox, "loaded");
  rmSync(work, { recursive: true, force: true });
  mkdirSync(join(work, "tree"), { recursive: true });
  writeFileSync(join(work, "tree/old.sql"), dump);
  const start = `[, $programs, $work, $given] = $argv; $given = json_decode($given, true);
    require "$programs/read_sql.php"; require "$programs/load_dump.php";`;
  const settings = [`-dmysqli.default_port=${portOfDatabase()}`, "-derror_reporting=-1", "-ddisplay_errors=stderr"];
  const words = [...settings, "-r", `${start} ${code}`, "--", programs, work, JSON.stringify(given)];
  return spawnSync("php", words, { env: siteEnvironment(), encoding: "utf8" });
}

interface LoadOptions {
  /** Which of several databases. */
  readonly database?: string;
  /** The old one and the new one. */
  readonly addresses?: readonly string[];
}

/** Puts a dump in the place of what the database of the site holds, as an import does. `refusal` is "" if it worked. */
export function importDump(dump: string | Buffer, { database = "", addresses = [] }: LoadOptions = {}) {
  const code = `$file = filter_found($work, ['database' => ['path' => 'old.sql', 'name' => $given['database']]]);
    create_database(getenv('DB_DATABASE'));
    echo load_dump($file, false, $given['addresses']);`;
  const done = runPhp(code, dump, { database, addresses });
  return { said: done.stdout, refusal: done.stderr.trim() };
}

/** The same; returns why not, or "". */
export const loadDump = (dump: string | Buffer, options: LoadOptions = {}): string => importDump(dump, options).refusal;

/** What there is to know about a dump before it is loaded. */
export function describeDump(dump: string | Buffer): Readonly<Record<string, unknown>> {
  return JSON.parse(runPhp(`echo json_encode(describe_dump("$work/tree/old.sql"));`, dump, {}).stdout);
}

/** What the plan says about a database of a dump, by default its first. */
export function planDump(dump: string | Buffer, database?: string): { refusal: string | null; notes: string[] } {
  const code = `$about = describe_dump("$work/tree/old.sql");
    echo json_encode(judge_dump('old.sql', $given['database'] ?? (string) array_key_first($about['databases']), $about));`;
  const done = runPhp(code, dump, { database });
  if (done.stderr !== "") throw new Error(done.stderr);
  return JSON.parse(done.stdout);
}
