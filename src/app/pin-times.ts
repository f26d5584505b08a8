import { findTimePinner } from "#core/command/option.ts";
import type { Command } from "#core/command/command.ts";
import { readField } from "#core/util/errors.ts";
import type { BotApiContext } from "./context.ts";
import { findZoneOf } from "./start-time.ts";

/**
 * Reads the times among the options of a run in the zone of the person who typed them, and writes them so that they mean the same
 * in any zone. A command that answers at once gets the text as it was typed.
 * @throws OpsError `bad_time`
 */
export async function pinTimes(
  context: BotApiContext,
  command: Command,
  input: object,
  actor: string,
): Promise<object> {
  if (command.playbook === undefined) return input;
  const pinned: Record<string, unknown> = { ...input };
  for (const [name, schema] of Object.entries(command.input.shape)) {
    const text = pinned[name];
    const pinTime = findTimePinner(schema);
    if (typeof text !== "string" || pinTime === undefined) continue;
    const zone = await findZoneOf(context, actor, command.playbook.cluster(input));
    pinned[name] = readField(name, () => pinTime(text, { zone, now: context.services.clock.now(), input }));
  }
  return pinned;
}
