import type { Blueprint } from "#core/cluster/blueprint.ts";
import type { Observed } from "#core/cluster/fact.ts";
import { pluralize } from "#core/util/format.ts";
import { parseRootKey, type RootKey } from "../ops/facts/root-keys.ts";
import { createAlert, checkObserved, checkResult, type DetailedCheckResult } from "#cluster/observation/alert.ts";

/** Finds keys that may log in as root and are neither Nonet's own nor named in the blueprint. The key is `root-key NODE`. */
export function checkRootKeys(
  name: string,
  observed: Observed<readonly RootKey[]>,
  botKeys: readonly string[],
  { rootKeys = [] }: Pick<Blueprint, "rootKeys">,
): DetailedCheckResult {
  const known = new Set([...botKeys, ...rootKeys].map((line) => parseRootKey(line)?.key));
  const prefix = `root-key ${name}`;
  return checkObserved(observed, name, prefix, (keys) => {
    const foreign = keys.filter(({ key }) => !known.has(key));
    if (foreign.length === 0) return checkResult();
    return checkResult(
      createAlert(
        "root key",
        { node: name },
        {
          title: `${pluralize(foreign.length, "unknown SSH key")} can log in to ${name} as root`,
          facts: foreign.map(({ key, comment }) => [
            comment || "no comment",
            `${key.split(" ")[0]} …${key.slice(-16)}`,
          ]),
        },
      ),
    );
  });
}
