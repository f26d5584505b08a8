import { countWorkers } from "#core/settings/served-site.ts";
import { updateAlerts } from "#cluster/health/alerts/alert-state.ts";
import { checkMail, explainRefusal } from "#features/hosting/mail/checks/alerts.ts";
import type { MailState } from "#features/hosting/mail/ops/mail.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import { listRecordNames, findMissingRecords } from "#features/hosting/mail/checks/sender-records.ts";
import { mailServices } from "#packages/fake-relay/src/services.ts";
import { MailSettings, parseRelay } from "#core/settings/mail.ts";
import { expect, test } from "vitest";

const mail = MailSettings.parse({ relay: "smtp.example.net", user: "nonet", spf: "spf.example.net", dkim: "s1" });
const complete = {
  "shop.example.org": ["google-site-verification=1", "v=spf1 mx include:SPF.example.net ~all"],
  "_dmarc.example.org": ["v=DMARC1; p=reject"],
  "s1._domainkey.shop.example.org": ["v=DKIM1; p=AAAA"],
};

test.for([
  [{}, []],
  [{ "shop.example.org": [] }, [["shop.example.org", "v=spf1 include:spf.example.net ?all"]]],
  // What exists is never changed, and a second record would void the first.
  [{ "shop.example.org": ["v=spf1 include:spf.example.network -all"] }, [["shop.example.org", null]]],
  [{ "shop.example.org": ["v=spf1 include:spf.example.net -all", "v=spf1 mx -all"] }, [["shop.example.org", null]]],
  [{ "_dmarc.example.org": [] }, [["_dmarc.shop.example.org", "v=DMARC1; p=none"]]],
  [{ "s1._domainkey.shop.example.org": [] }, [["s1._domainkey.shop.example.org", null]]],
] as const)("with %j, the missing records are %j", ([texts, missing]) => {
  expect(listRecordNames("shop.example.org", mail)).toEqual(expect.arrayContaining(Object.keys(complete)));
  expect(
    findMissingRecords("shop.example.org", mail, { ...complete, ...texts }).map(({ name, value }) => [name, value]),
  ).toEqual(missing);
});

const { blueprint } = aCluster({ mail, sites: [{ name: "shop", domains: ["shop.example.org"] }] });
const since = Date.parse("2026-12-01T14:02:00Z");
const queue = (state: MailState, count: number, refusal: string | null = null) => ({
  mails: [{ site: "shop", state, count, since }],
  refusal,
});

test("mails that wait on any web server are one notice after five minutes, with the reason", () => {
  const queues = [queue("waiting", 5), queue("waiting", 7, "535 5.7.8 Bad credentials")];
  expect(checkMail(blueprint, queues, since + 299_000)).toEqual([]);
  expect(checkMail(blueprint, queues, since + 300_000)).toMatchObject([
    {
      title: "12 mails of shop not sent; the oldest is from 14:02 UTC",
      text: expect.stringContaining("rejects the user name or the password"),
    },
  ]);
});

test.for([
  ["email-smtp.eu-west-1.amazonaws.com", 2587, "ses"],
  ["email-smtp.eu-west-1.amazonaws.com:2465", 2465, "ses"],
  ["smtp.gmail.com", 587, "gmail"],
  ["smtp-relay.gmail.com", 587, "gmail"],
  ["SMTP.Office365.com", 587, "microsoft365"],
  ["smtp.gmail.com.example.net", 2525, "generic"],
] as const)("the relay %s is reached on port %i", ([relay, port, service]) => {
  expect(parseRelay({ relay }).port).toBe(port);
  expect(mailServices[service].ports).toContain(port);
});

test.for([
  ["timed out (port 587)", "Linode blocks port 587"],
  ["Connection failed (port 2525)", "check that the relay offers port 2525"],
  ["Connection failed", "run /cluster build"],
] as const)("the advice on “%s” is “%s”", ([logLine, advice]) => {
  expect(explainRefusal(logLine)).toContain(advice);
  expect(explainRefusal(logLine)).not.toContain("465");
});

test("mails that wait are told while a run changes the cluster, too", () => {
  const now = since + 300_000;
  const alerts = checkMail(blueprint, [queue("waiting", 5)], now);
  const { transitions } = updateAlerts({}, { alerts, unknown: [] }, { now, explained: true, muted: () => false });
  expect(transitions).toMatchObject([{ kind: "raise", alert: { key: "mail shop waiting" } }]);
});

test("held mails are told at once, with buttons to show, send and delete them", () => {
  const [alert] = checkMail(blueprint, [queue("held", 800)], since);
  expect([alert?.next, ...(alert?.more ?? [])].map((next) => next?.command)).toEqual(
    ["list", "send", "delete"].map((verb) => `/mail ${verb} ${blueprint.name} shop`),
  );
});

test.for([
  ["g6-nanode-1", 10],
  ["g6-standard-1", 20],
  ["g6-dedicated-4", 80],
  ["g6-standard-32", 100],
] as const)("a site has on %s %i workers", ([plan, workers]) => {
  expect(countWorkers({}, plan)).toBe(workers);
});
