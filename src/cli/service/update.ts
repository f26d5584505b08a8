import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { z } from "zod";
import { describeFailure, OpsError, summarizeFailure, toFailure } from "#core/util/errors.ts";
import { type Host, serviceError, serviceUser } from "./host.ts";
import { openHost } from "./open-host.ts";
import { findRelease, findSource, installRelease, nameRelease, programIn, switchTo, versionIn } from "./releases.ts";
import { keepStore, restoreStore, undoRestore } from "./store-copy.ts";
import { installUnitOf, startService, stopServiceBriefly } from "./unit.ts";

/** What the folder of a version remembers of the one before it. */
const Earlier = z.object({
  release: z.string(),
  /** A copy of the store from right before the update; `null` without a SQLite store. */
  store: z.string().nullable(),
});
type Earlier = z.infer<typeof Earlier>;

/** `nonet update [FILE|FOLDER|URL]` and `nonet update --back`. */
export async function main(args: readonly string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: { back: { type: "boolean" } },
  });
  const [source, ...others] = positionals;
  if (others.length > 0 || (values.back === true && source !== undefined)) {
    throw new OpsError({ code: "bad_usage", message: "Name one file, folder or git URL, or use --back on its own." });
  }
  const host = openHost();
  // Ctrl-C or a lost connection would leave the service stopped.
  for (const signal of ["SIGINT", "SIGHUP"] as const)
    process.on(signal, () => host.say("The update cannot be interrupted. Wait for it to finish."));
  const notes = values.back === true ? await goBack(host) : await update(host, source);
  console.log(notes.join("\n"));
  return 0;
}

/**
 * Installs another version beside the one in use and changes to it. If that does not answer, the old one runs again, with its
 * store. Returns what people should know.
 * @throws OpsError `service_failed` if nothing was changed, or `update_failed`
 */
export async function update(host: Host, asked: string | undefined): Promise<string[]> {
  const current = requireRelease(host);
  const source = findSource(asked, current);
  const next = nameRelease(host);
  host.say(`Installing ${source}.`);
  await installRelease(host, source, next).catch((cause: unknown) => {
    const state = `Nothing was changed: the service still runs ${versionIn(current)}.`;
    throw new OpsError({ ...toFailure(cause), state, cause });
  });
  host.say("Copying the store and switching to the new version.");
  await stopServiceBriefly(host);
  let store: string | null = null;
  try {
    store = await keepStore(host, next);
    const earlier: Earlier = { release: current, store };
    writeFileSync(join(next, "earlier.json"), JSON.stringify(earlier));
    const notes = await startRelease(host, next, current);
    forgetEarlier(current);
    return [
      ...notes,
      `The service runs ${versionIn(next)} from ${source}. nonet update --back returns to ${versionIn(current)}.`,
    ];
  } catch (cause) {
    await stopServiceBriefly(host);
    const notes = await restoreStore(host, store);
    await startRelease(host, current, next);
    rmSync(next, { recursive: true });
    throw new OpsError({
      code: "update_failed",
      message: `The new version does not work here: ${describeFailure(toFailure(cause))}`,
      state: ["The service runs the old version again.", ...notes].join(" "),
      cause,
    });
  }
}

/**
 * Returns to the version before the last update. A store in PostgreSQL has no copy, so that version may refuse it.
 * @throws OpsError `update_failed` if it does not start; the newer one runs again then
 */
export async function goBack(host: Host): Promise<string[]> {
  const current = requireRelease(host);
  const earlier = readEarlier(current);
  if (earlier === null || !existsSync(earlier.release)) throw serviceError("There is no earlier version to return to.");
  await stopServiceBriefly(host);
  const notes = await restoreStore(host, earlier.store);
  try {
    notes.push(...(await startRelease(host, earlier.release, current)));
  } catch (cause) {
    await stopServiceBriefly(host);
    undoRestore(host, earlier.store);
    await startRelease(host, current, earlier.release);
    throw new OpsError({
      code: "update_failed",
      message: `${versionIn(earlier.release)} does not start: ${summarizeFailure(toFailure(cause))}`,
      state: `The service runs ${versionIn(current)} again, with its store.`,
      hint: "If its store is in PostgreSQL, stop the service, restore your dump from before the update, and try again.",
      cause,
    });
  }
  rmSync(current, { recursive: true });
  return [...notes, `The service runs ${versionIn(earlier.release)} again.`];
}

function requireRelease(host: Host): string {
  const release = findRelease(host);
  if (release !== null) return release;
  throw serviceError(
    "This command updates the Nonet service, which is not installed yet.",
    "nonet service install sets it up. In a clone, use git pull and npm ci; elsewhere, let npm install the new package.",
  );
}

/** Starts the service with this version, and waits until it answers a command. */
async function startRelease(host: Host, release: string, before: string): Promise<string[]> {
  switchTo(host, release);
  const notes = await installUnitOf(host, release, before);
  await startService(host, "start");
  await host.run(programIn(release), ["run", "/help", "--json", "--as", serviceUser]);
  return notes;
}

function readEarlier(release: string): Earlier | null {
  const file = join(release, "earlier.json");
  return existsSync(file) ? Earlier.parse(JSON.parse(readFileSync(file, "utf8"))) : null;
}

/** One way back is enough: deletes the version before this one, and its store. */
function forgetEarlier(release: string): void {
  const earlier = readEarlier(release);
  if (earlier === null) return;
  rmSync(earlier.release, { recursive: true, force: true });
  if (earlier.store !== null) rmSync(earlier.store, { force: true });
  rmSync(join(release, "earlier.json"));
}
