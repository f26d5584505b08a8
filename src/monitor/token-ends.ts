import type { Cloud, CloudContext, CloudToken } from "#core/cluster/cloud.ts";
import { describeFailure, toFailure } from "#core/util/errors.ts";
import { plainText } from "#core/util/text.ts";
import type { FencingAccess } from "#core/cluster/secrets.ts";
import { checkApiTokens, findApiTokens } from "#cluster/health/alerts/api-tokens.ts";
import { dayOf } from "#cluster/health/alerts/certificates.ts";

/** Says when the API tokens end; those that end within four weeks come with the step to follow. */
export async function describeTokenEnds(
  cloud: Cloud,
  fencing: FencingAccess | null,
  now: number,
  context: CloudContext,
): Promise<string[]> {
  try {
    const tokens = await findApiTokens(cloud, fencing, context);
    const { alerts } = checkApiTokens("NAME", { known: true, value: tokens }, now);
    return [
      `· token expiry: LINODE_TOKEN ${describeEnd(tokens.bot)}${fencing === null ? "" : `, LINODE_FENCE_TOKEN ${describeEnd(tokens.fencing)}`}`,
      ...alerts.map(({ title, text }) => `! ${title}. ${plainText(text)}`),
    ];
  } catch (error) {
    return [`· token expiry: unknown. ${describeFailure(toFailure(error))}`];
  }
}

function describeEnd(token: CloudToken | null): string {
  if (token === null) return "unknown (it belongs to another Linode user; see that user's API Tokens)";
  return token.endsAt === null ? "never" : dayOf(token.endsAt);
}
