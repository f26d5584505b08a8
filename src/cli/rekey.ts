import { openStoreAt } from "#store/state.ts";
import { rekeyStore } from "#store/rekey.ts";
import { formatCommandLine } from "#core/command/command-line.ts";
import { pluralize } from "#core/util/format.ts";
import { loadConfig } from "#config/config.ts";
import { readServiceVariables } from "./service/service-bot.ts";

/** `nonet rekey`: encrypts the store's secrets with another key, while no bot runs. */
export async function main(): Promise<number> {
  const env = readServiceVariables(process.env);
  const config = await loadConfig(env);
  const { store, close } = await openStoreAt(config, console.log);
  const given = env["NONET_NEW_KEY"];
  try {
    const count = await rekeyStore(store, config.stateDir, env, given);
    console.log(`${pluralize(count, "secret")} in ${store.name} can now be read only with the new key.`);
    const place = given === undefined ? "" : "Put the new key where the old one was. ";
    console.log(`${place}Earlier copies of the store still need the old key. Next: ${formatCommandLine("start")}`);
    return 0;
  } finally {
    await close();
  }
}
