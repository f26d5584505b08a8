import { explainRefusal } from "#features/hosting/mail/checks/alerts.ts";
import { readFact } from "#cluster/observation/query-node.ts";
import { Condition, waitUntilTrue } from "../steps/wait-until-true.ts";
import { testMail, mailOutcome } from "#features/hosting/mail/ops/mail.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { convergeStep } from "../steps/converge-step.ts";
import { joinSentences, joinLines } from "../steps/join-text.ts";
import { pluralize, toSingleLine, endSentence } from "#core/util/format.ts";
import { textRecords } from "#features/hosting/mail/ops/facts/mail-records.ts";
import { askWebServer, chooseWebServer } from "../steps/web/ask-web-server.ts";
import { listRecordNames, findMissingRecords } from "#features/hosting/mail/checks/sender-records.ts";
import { type PlanContext, type Run, playbook, nodeStep } from "#core/run/playbook.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { findServedSite, listServedSites, type ServedSite } from "#core/settings/served-site.ts";
import { OpsError } from "#core/util/errors.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import type { Services } from "#core/run/services.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { MailAddress } from "#core/settings/mail.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";
import { z } from "zod";

const input = z.object({
  cluster: ClusterName,
  to: MailAddress.describe("the recipient's address").meta({ examples: ["ops@example.org"] }),
  site: SiteName.optional().describe("the site that sends the mail; by default, the first site"),
});
type Input = z.infer<typeof input>;

/** Sends a mail by the same route as a site, and reports the relay's reply and missing DNS records. */
export const mailTest = playbook({
  name: "mail test",
  summary: "Send a test mail, and check the DNS records of its sender",
  access: "operator",
  input,
  risk: "reversible",
  // Sites may share the domain of their sender, and two tests at once would both add its records.
  scope: ({ site }) => ({
    sites: site === undefined ? [] : [site],
    needs: "sender records",
    isBrief: true,
  }),
  needsBuild: () => false,
  impact: "None for visitors.",
  async plan(context, options) {
    const { site } = await loadSender(context.services, options);
    const { writable } = await checkRecords(context, options);
    const changes = writable.map(({ name, value }) => ({ field: name, have: null, want: value }));
    return {
      summary: joinSentences(
        `Sends a mail from ${site.sender} to ${options.to}.`,
        changes.length > 0 && "Adds missing DNS records at Linode.",
      ),
      changes: changes.length === 0 ? [] : [{ node: "Linode", operation: "DNS", key: "TXT records", changes }],
    };
  },
  async run(run, options) {
    const { cluster, site } = await loadSender(run.services, options);
    const { to } = options;

    const dnsFindings = await addRecords(run, options);
    const web = await chooseWebServer(run, cluster, site.key);
    const name = await nameMail(run, site);
    const mail = desiredItem(testMail, { site: site.key, name, to });
    await convergeStep(run, cluster, web, nodeStep(web, "queue", "Queue it"), mail);
    const { ok, sentence } = await waitForRelay(run, cluster, web, name);

    if (ok) {
      const manualStep = `check the inbox and the spam folder${dnsFindings.length > 0 ? ", and the DNS records below" : ""}.`;
      return {
        ok,
        verdict: `The mail to ${to} was sent: ${sentence}`,
        text: joinLines(...dnsFindings),
        manualStep,
        next: [],
      };
    }

    const advice = `If you have changed the “mail” settings or the mail password, run /cluster build ${options.cluster}.`;
    return {
      ok,
      verdict: `The mail to ${to} was not sent: ${sentence}`,
      text: joinLines(advice, ...dnsFindings),
      next: [{ command: `/mail test ${options.cluster} ${to} ${site.name}`, label: "Test again" }],
    };
  },
});

/** @throws OpsError `no_relay` or `unknown_site` */
async function loadSender(services: Services, options: Input) {
  const name = options.cluster;
  const cluster = await loadCluster(services, name);
  const { blueprint } = cluster;
  if (blueprint.mail === undefined) {
    const hint = `Add “mail” to the cluster in nonet.yaml, set MAIL_PASSWORD, restart Nonet and run /cluster build ${name}.`;
    throw new OpsError({ code: "no_relay", message: `${name} has no mail relay.`, hint });
  }

  // Without any site, the error reads “no site yet”.
  const siteName = options.site ?? listServedSites(blueprint)[0]?.name ?? "yet";
  return { cluster, mail: blueprint.mail, site: findServedSite(blueprint, siteName) };
}

/** DNS records that the sender's domain lacks: those that Nonet can add at Linode, and advice on the others. */
async function checkRecords(context: PlanContext, options: Input) {
  const { cluster, mail, site } = await loadSender(context.services, options);
  const domain = site.sender.replace(/.*@/, "").toLowerCase();
  const names = listRecordNames(domain, mail);

  const { value: published } = await askWebServer(context, cluster, textRecords(names));
  const zone = await readZone(context, names);
  if (published === null && zone.get(domain) === null) {
    return { writable: [], advice: [`The DNS records of ${domain} could not be read.`] };
  }

  // The zone has new records minutes before the name servers do.
  const readTxt = (name: string): readonly string[] => {
    const inZone = (zone.get(name) ?? []).filter(({ type }) => type === "TXT").map(({ value }) => value);
    return inZone.length > 0 ? inZone : (published?.[name] ?? []);
  };
  const missing = findMissingRecords(domain, mail, Object.fromEntries(names.map((name) => [name, readTxt(name)])));

  const mayWrite = published !== null && isZoneAllowed(cluster, domain);
  // A CNAME stands for a record elsewhere.
  const isFreeInZone = (name: string) => zone.get(name)?.every(({ type }) => type !== "CNAME") === true;

  const writable: { name: string; value: string }[] = [];
  const advice: string[] = [];
  for (const { name, value, text } of missing) {
    if (value !== null && mayWrite && isFreeInZone(name)) writable.push({ name, value });
    else advice.push(`Missing in the DNS: ${text}`);
  }
  return { writable, advice };
}

/** Records at Linode by name; `null` for a name whose zone is elsewhere or cannot be read. */
async function readZone(context: PlanContext, names: readonly string[]) {
  const read = (name: string) => context.services.cloud.domainRecords(name, context).catch(() => null);
  const entries = await Promise.all(names.map(async (name) => [name, await read(name)] as const));
  return new Map(entries);
}

function isZoneAllowed({ blueprint: { zones } }: Cluster, domain: string): boolean {
  if (zones === undefined) return true;
  return zones.some((zone) => `.${domain}`.endsWith(`.${zone.toLowerCase()}`));
}

/** Adds the missing records that Nonet can write. Returns a line for each record that was missing. */
function addRecords(run: Run, options: Input): Promise<string[]> {
  return run.step({ name: "records", title: "Check DNS records", value: z.array(z.string()) }, async (context) => {
    const { writable, advice } = await checkRecords(context, options);
    for (const { name, value } of writable) {
      await run.services.cloud.addDomainRecord(name, { type: "TXT", value }, context);
    }

    const added = writable.map(({ name, value }) => `Added at Linode: ${name} TXT "${value}"`);
    const findings = [...added, ...advice];
    const sentence = findings.length === 0 ? "No records are missing." : `${pluralize(findings.length, "finding")}.`;
    return { sentence, value: findings, changed: writable.length };
  });
}

/** Chooses the mail's file name in a step, so that a resumed run does not send a second one. */
function nameMail(run: Run, site: ServedSite): Promise<string> {
  return run.step({ name: "name", title: "Write the mail", value: z.string() }, () => {
    const name = `${run.services.clock.now()}000000.${site.key}.test`;
    return Promise.resolve({ sentence: `From ${site.sender}.`, value: name });
  });
}

function waitForRelay(run: Run, cluster: Cluster, web: Node, name: string): Promise<Condition> {
  return run.step({ name: "answer", title: "Wait for the relay", value: Condition }, async (context) => {
    let delivery: Condition = { ok: false, sentence: "the relay has not answered within 90 s" };

    // A refusal ends the wait, too.
    const hasReplied = async (): Promise<Condition> => {
      const outcome = await readFact(context, cluster, web, mailOutcome(name));
      if (outcome === null || outcome.ok === null) return { ok: false, sentence: "The mail is still queued." };

      const sentence = outcome.ok ? `the relay says “${toSingleLine(outcome.said)}”` : explainRefusal(outcome.said);
      delivery = { ok: outcome.ok, sentence };
      return { ok: true, sentence };
    };

    await waitUntilTrue(run.services, context, hasReplied, 90_000);
    return { sentence: endSentence(delivery.sentence), value: delivery };
  });
}
