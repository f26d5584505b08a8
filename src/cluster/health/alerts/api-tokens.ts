import type { Cloud, CloudContext, CloudToken } from "#core/cluster/cloud.ts";
import type { Observed } from "#core/cluster/fact.ts";
import { pluralize } from "#core/util/format.ts";
import { dayMs } from "#core/util/time-units.ts";
import type { Severity } from "#core/monitoring/notice.ts";
import type { FencingAccess } from "#core/cluster/secrets.ts";
import {
  createAlert,
  checkObserved,
  checkResult,
  type Alert,
  type DetailedCheckResult,
} from "#cluster/observation/alert.ts";
import { dayOf } from "./certificates.ts";

/** The Linode API tokens in use; `null` for a token that is not configured, or for which Linode returns no details. */
export interface ApiTokens {
  readonly bot: CloudToken | null;
  readonly fencing: CloudToken | null;
}

/** @throws OpsError `cloud_scope` when the bot's token may not read the account */
export async function findApiTokens(
  cloud: Pick<Cloud, "findToken">,
  fencing: FencingAccess | null,
  context: CloudContext,
): Promise<ApiTokens> {
  const bot = await cloud.findToken("own", context);
  return { bot, fencing: fencing === null ? null : await cloud.findToken(fencing.token, context) };
}

/** The severity by the days left until a token expires, the most urgent first. */
const limits: readonly { readonly severity: Severity; readonly days: number }[] = [
  { severity: "critical", days: 1 },
  { severity: "warning", days: 7 },
  { severity: "info", days: 28 },
];

/** What each token is, what fails without it, and how to replace it. */
const descriptions = {
  bot: {
    title: "Nonet's Linode API token",
    impact: "Without it, Nonet can neither build nor replace machines.",
    replace: () =>
      "Create a new one with the same scopes in Linode's Cloud Manager, under API Tokens, set LINODE_TOKEN to it and restart Nonet.",
  },
  fencing: {
    title: "The fencing token",
    impact: "Without it, a dead database or storage node cannot fail over.",
    replace: (cluster: string) =>
      `Create a new one with Linodes Read/Write and nothing else, set LINODE_FENCE_TOKEN to it, restart Nonet, and install it on admin1 with /cluster build ${cluster}.`,
  },
} as const;

/** Finds the tokens that end within four weeks. Keys are `token bot` and `token fencing`. @param now milliseconds since 1970 */
export function checkApiTokens(cluster: string, observed: Observed<ApiTokens>, now: number): DetailedCheckResult {
  return checkObserved(observed, "Linode", "token", (tokens) =>
    checkResult(...(["bot", "fencing"] as const).map((use) => checkToken(use, tokens[use], cluster, now))),
  );
}

function checkToken(use: keyof ApiTokens, token: CloudToken | null, cluster: string, now: number): Alert | null {
  const endsAt = token?.endsAt ?? null;
  if (endsAt === null) return null;
  const left = (endsAt - now) / dayMs;
  const limit = limits.find(({ days }) => left <= days);
  if (limit === undefined) return null;
  const { title, impact, replace } = descriptions[use];
  return createAlert(
    "token",
    { detail: use },
    {
      severity: limit.severity,
      title: `${title} ${left < 0 ? "has expired" : `expires in ${pluralize(Math.floor(left), "day")}`}`,
      ...(left < 0 && { headline: "a Linode token has expired" }),
      text: `${impact} ${replace(cluster)}`,
      facts: [["expires", dayOf(endsAt)]],
    },
  );
}
