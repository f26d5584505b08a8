import { findMissingSafeguards, readBuiltSafeguards } from "#playbooks/cluster/steps/missing-safeguards.ts";
import { describeMissingSafeguards } from "#playbooks/cluster/steps/safeguard-advice.ts";
import { findBotSafeguards } from "#config/bot-safeguards.ts";
import type { Config } from "#config/config.ts";
import { toFailure } from "#core/util/errors.ts";
import { peekAtState } from "#store/peek.ts";

/** The doctor's paragraphs about what each cluster lacks before production. It is advice, and so never fails. */
export async function listSafeguards(config: Config, env: NodeJS.ProcessEnv, isService: boolean): Promise<string[]> {
  const notes: string[] = [];
  const built = await peekAtState(config, env, (state) =>
    Promise.all(config.clusters.map(({ name }) => readBuiltSafeguards(state, name))),
  ).catch((error: unknown) => {
    notes.push(
      `! The following is based only on nonet.yaml, because the store was not read: ${toFailure(error).message}`,
    );
    return null;
  });
  const lists = config.clusters.flatMap((wanted, at) => {
    const bot = findBotSafeguards(config, wanted.name, isService);
    const missing = findMissingSafeguards({ bot, wanted, built: built?.[at] ?? null });
    const lines = [
      `Before production, ${wanted.name} still lacks:`,
      ...describeMissingSafeguards(wanted.name, missing),
    ];
    return missing.length === 0 ? [] : [lines.join("\n")];
  });
  return lists.length === 0 ? [] : [...notes, ...lists];
}
