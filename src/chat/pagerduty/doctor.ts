import { OpsError } from "#core/util/errors.ts";
import type { NotifySettings } from "../notification-routes.ts";
import { sendEvent, type PagerDutyOptions } from "./notifier.ts";
import { docsPath } from "#core/command/command-line.ts";

/** Milliseconds for an answer. */
const answerMs = 10_000;

/** The doctor's check of the integration key, and that something pages. */
export const pagerDutyCheck = (
  options: Pick<PagerDutyOptions, "key" | "apiUrl">,
  { notify }: Pick<NotifySettings, "notify">,
) => ({
  what: "PagerDuty",
  run: async (): Promise<string> => {
    // PagerDuty checks the key, and drops the end of an incident that it does not know.
    const event = { event_action: "resolve", dedup_key: "checked by nonet doctor" } as const;
    await sendEvent(options, event, AbortSignal.timeout(answerMs));
    if (notify.some(({ page }) => page !== "never")) return "the integration key is accepted";
    throw new OpsError({
      code: "nothing_pages",
      message: "The integration key is accepted, but no entry of notify opens incidents.",
      hint: `Add one to notify in nonet.yaml; ${docsPath("bot/notifications.md")} has an example.`,
    });
  },
});
