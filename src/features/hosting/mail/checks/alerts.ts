import { createAlert, type Alert } from "#cluster/observation/alert.ts";
import type { Blueprint } from "#core/cluster/blueprint.ts";
import { listServedSites, type ServedSite } from "#core/settings/served-site.ts";
import { formatUtcTime, pluralize } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { sumOf } from "#features/hosting/traffic/aggregate.ts";
import { maskLogText } from "#core/util/visitor-privacy.ts";
import type { MailQueue, MailState } from "../ops/mail.ts";

/** Time that a mail may wait without an alert, because a relay may defer it briefly. */
const graceMs = 5 * minuteMs;

/** Explains a line of nullmailer's log in words that say what to do. */
export function explainRefusal(logLine: string | null): string {
  if (logLine === null) return "nothing has been passed to the relay; the storage may be unavailable";

  const quoted = `“${maskLogText(logLine)}”`;
  const isAboutLogin = /^53[0458]\b|authentication|credentials|password|\blogin\b/i.test(logLine);
  if (isAboutLogin)
    return `the relay rejects the user name or the password: ${quoted}; correct “mail.user” in nonet.yaml or MAIL_PASSWORD, restart Nonet, and run /cluster build`;
  if (/certificate|\bTLS|\bSSL/i.test(logLine)) return `no secure connection to the relay can be made: ${quoted}`;

  const isSmtpReply = /^\d{3}/.test(logLine);
  if (isSmtpReply) return `the relay says ${quoted}`;
  if (!/connect|timed out|host/i.test(logLine)) return `the last attempt ended with ${quoted}`;
  return `the relay cannot be reached: ${quoted}; ${adviseOnPort(logLine)}`;
}

const portsBlockedByLinode = new Set(["25", "465", "587"]);

function adviseOnPort(logLine: string): string {
  const port = /\(port (\d+)\)$/.exec(logLine)?.[1];
  // The port comes from the log, because a node may use another one than today's settings.
  if (port === undefined) return "check the host and the port in “mail.relay”, and run /cluster build";
  if (portsBlockedByLinode.has(port)) return `Linode blocks port ${port} for newer accounts until its support opens it`;
  return `check that the relay offers port ${port}, or set another port in “mail.relay”`;
}

/** The first failure that any web server has logged; `null` without one. */
export function findRefusal(queues: readonly MailQueue[]): string | null {
  return queues.find(({ refusal }) => refusal !== null)?.refusal ?? null;
}

/** Alerts about mail that is not delivered. Keys begin with `mail SITE`. @param queues of the web servers */
export function checkMail(blueprint: Blueprint, queues: readonly MailQueue[], now: number): Alert[] {
  return listServedSites(blueprint).flatMap((site) => checkSiteMail(blueprint.name, site, queues, now));
}

function checkSiteMail(cluster: string, site: ServedSite, queues: readonly MailQueue[], now: number): Alert[] {
  const toCommand = (verb: string) => `/mail ${verb} ${cluster} ${site.name}`;
  const alerts: Alert[] = [];
  const raise = (state: MailState, details: Pick<Alert, "title" | "text" | "more">) =>
    alerts.push(
      createAlert(
        "mail",
        { site: site.key, detail: state },
        {
          next: { command: toCommand("list"), label: "Show the mails" },
          ...details,
        },
      ),
    );

  const waiting = findBacklog(queues, site, "waiting");
  if (waiting !== null && now - waiting.since >= graceMs) {
    const reason = explainRefusal(findRefusal(queues));
    raise("waiting", {
      title: `${waiting.mails} of ${site.name} not sent; the oldest is from ${formatUtcTime(waiting.since)}`,
      text: `The reason: ${reason}. Nothing is lost: delivery is retried every two minutes for a week.`,
    });
  }

  const held = findBacklog(queues, site, "held");
  if (held !== null) {
    raise("held", {
      title: `${held.mails} of ${site.name} held: the site is sending more than ${site.hourlyMails} an hour`,
      text: "Somebody may be abusing a form on the site. If the mails are legitimate, send them and raise the site's “mail.hourly” limit.",
      more: [
        { command: toCommand("send"), label: "Send them" },
        { command: toCommand("delete"), label: "Delete them" },
      ],
    });
  }

  const refused = findBacklog(queues, site, "refused");
  if (refused !== null) {
    raise("refused", {
      title: `the relay has refused ${refused.mails} of ${site.name}`,
      text: "The relay may not know the sender, or the recipient may not exist. The mails are kept for 30 days.",
      more: [
        { command: `${toCommand("send")} refused`, label: "Send them again" },
        { command: `${toCommand("delete")} refused`, label: "Delete them" },
      ],
    });
  }
  return alerts;
}

/** A site's mails in one state on all web servers: their number in words, and the time of the oldest. */
function findBacklog(queues: readonly MailQueue[], { key }: ServedSite, state: MailState) {
  const entries = queues.flatMap(({ mails }) => mails).filter((entry) => entry.site === key && entry.state === state);
  if (entries.length === 0) return null;

  const count = sumOf(entries, (entry) => entry.count);
  const since = Math.min(...entries.map((entry) => entry.since));
  return { mails: pluralize(count, "mail"), since };
}
