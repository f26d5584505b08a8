import { isFine } from "#cluster/observation/finding.ts";
import { explainRefusal, findRefusal } from "#features/hosting/mail/checks/alerts.ts";
import { shortenMailAddress, maskLogText } from "#core/util/visitor-privacy.ts";
import { formatDateTime, toSingleLine, removeControls } from "#core/util/format.ts";
import { mergeBy, sumCounts } from "#features/hosting/traffic/aggregate.ts";
import { mailQueue, queuedMails, type MailState, type QueuedMail } from "#features/hosting/mail/ops/mail.ts";
import { collectFromRole } from "../sites/steps/traffic/collect-from-role.ts";
import { findServedSite } from "#core/settings/served-site.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { inspection, clusterInput } from "../steps/inspection/inspection.ts";

const maxMailsPerState = 10;

/** Lists the undelivered mails of a site, and those captured from its copies. */
export const mailList = inspection({
  name: "mail list",
  summary: "Show a site's waiting, held and refused mails, and read the mails from its copy",
  access: "operator",
  // The mails of a copy hold links that reset passwords.
  hasSecrets: true,
  title: "List the mails",
  input: clusterInput.extend({ site: SiteName }),
  otherwise: ({ cluster }) => `/cluster status ${cluster}`,
  async inspect(context, cluster, { site: name }) {
    const { key } = findServedSite(cluster.blueprint, name);
    const [queues, newest] = await Promise.all([
      collectFromRole(context, cluster, "web", mailQueue),
      collectFromRole(context, cluster, "web", queuedMails(key)),
    ]);

    const entries = queues.values.flatMap(({ mails }) => mails).filter(({ site }) => site === key);
    const counts = mergeBy(entries, ({ state }) => state, sumCounts);
    const has = (wanted: MailState) => counts.some(({ state }) => state === wanted);

    const mails = pickNewest(newest.values.flat());
    const table = { columns: ["state", "written", "to", "subject"], rows: mails.map(toRow) };

    const refusal = has("waiting") || has("refused") ? findRefusal(queues.values) : null;
    const failure = refusal === null ? [] : [`Last failure: ${explainRefusal(refusal)}.`];
    const captured = mails.filter(({ state }) => state === "captured").flatMap(quoteMail);

    const blockedStates = (["held", "refused"] as const).filter(has);
    return {
      findings: queues.findings,
      answer: `Mails of ${name}: ${describeCounts(counts, isFine(queues.findings))}`,
      ...(mails.length > 0 && { table }),
      lines: [...failure, ...mails.flatMap(describeReply), ...captured],
      next: blockedStates.flatMap((state) => suggestMoves(cluster.blueprint.name, name, state)),
      data: { site: name, counts: Object.fromEntries(counts.map(({ state, count }) => [state, count])) },
    };
  },
});

const formatState = (state: MailState): string => (state === "captured" ? "from a copy" : state);

function describeCounts(counts: readonly { state: MailState; count: number }[], isComplete: boolean): string {
  if (counts.length > 0) return counts.map(({ state, count }) => `${count} ${formatState(state)}`).join(", ");
  return isComplete ? "none are waiting" : "the list is incomplete";
}

/** The newest mails of each state. */
function pickNewest(mails: readonly QueuedMail[]): QueuedMail[] {
  const newestFirst = mails.toSorted((a, b) => b.at - a.at);
  const byState = Map.groupBy(newestFirst, ({ state }) => state);
  return [...byState.values()].flatMap((group) => group.slice(0, maxMailsPerState));
}

function toRow({ state, at, to, subject }: QueuedMail): string[] {
  const recipients = toSingleLine(to.map(shortenMailAddress).join(", "), 60);
  return [formatState(state), formatDateTime(at), recipients, maskLogText(subject).slice(0, 80)];
}

/** Why a recipient has not got a mail. It is a line of its own, because a table would cut it off. */
function describeReply({ state, to, reply }: QueuedMail): string[] {
  if (!reply || (state !== "waiting" && state !== "refused")) return [];
  return [`To ${toSingleLine(to.map(shortenMailAddress).join(", "), 60)}, ${state}: “${maskLogText(reply)}”`];
}

const quoteMail = ({ subject, text }: QueuedMail): string[] => [`--- ${toSingleLine(subject)}`, removeControls(text)];

function suggestMoves(cluster: string, site: string, state: MailState) {
  return [
    { command: `/mail send ${cluster} ${site} ${state}`, label: `Send the ${state} ones` },
    { command: `/mail delete ${cluster} ${site} ${state}`, label: `Delete the ${state} ones` },
  ];
}
