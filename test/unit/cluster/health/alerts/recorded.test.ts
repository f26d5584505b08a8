import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { Observed } from "#core/cluster/fact.ts";
import { checkCertificates } from "#cluster/health/alerts/certificates.ts";
import { checkClocks } from "#cluster/machine/checks/clocks.ts";
import { checkDisks } from "#cluster/health/alerts/disks.ts";
import type { DetailedCheckResult } from "#cluster/observation/alert.ts";
import { checkNagios } from "#cluster/admin/checks/nagios.ts";
import { checkUpdates } from "#cluster/machine/checks/updates.ts";
import { mutation } from "#test/harness/fixtures/mutations.ts";
import { framed, recordedCluster, recordings, toldBy } from "#test/harness/fixtures/recorded.ts";
import { plainText } from "#core/util/text.ts";

const cluster = recordedCluster();
const all = recordings(cluster).filter(({ scene }) => scene === "watched");
const admin = cluster.nodes.find(({ role }) => role === "admin");
if (admin === undefined) throw new Error("there is no admin");

const recorded = (name: string) => {
  const found = all.find(({ node, kind }) => `${node.name} ${kind}` === name);
  if (found === undefined) throw new Error(`${name} was not recorded`);
  return found;
};

/** Each recording as bad as it can be, and its judge. */
const bad = (["lb1 certificates", "web2 clock", "web1 disks", "admin1 nagios", "web1 updates"] as const).map((name) => {
  const { fact, output, kind } = recorded(name);
  const worse = kind === "disks" ? output.replaceAll(/^df (.*) \d+ (\d+ \d+ \/.*)$/gm, "df $1 0 $2") : output;
  const judge: (observed: Observed<never>) => DetailedCheckResult = {
    certificates: (observed: Observed<never>) =>
      checkCertificates({ name: "lb1" }, observed, Date.parse("2040-01-01T00:00:00Z")),
    clock: (observed: Observed<never>) => checkClocks([{ name: "web2", observed, asked: 5000, answered: 6000 }]),
    disks: (observed: Observed<never>) => checkDisks("web1", observed),
    nagios: (observed: Observed<never>) => checkNagios(admin, [], observed),
    updates: (observed: Observed<never>) => checkUpdates("web1", observed),
  }[kind as "updates"];
  return { name, fact, output: worse, judge };
});

const isFine = ({ alerts, unknown }: DetailedCheckResult): boolean => alerts.length === 0 && unknown.length === 0;

it.each(bad.map((one) => [one.name, one] as const))("%s is bad", (_, { fact, output, judge }) => {
  const [observed] = toldBy([fact], framed([output]));
  expect(observed.known).toBe(true);
  expect(judge(observed as Observed<never>).alerts).not.toEqual([]);
});

it("whatever comes back, what is bad is never fine", { timeout: 60_000 }, async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...bad), mutation, mutation, ({ fact, output, judge }, a, b) => {
      const [observed] = toldBy([fact], b(framed([a(output)])));
      const made = judge(observed as Observed<never>);
      expect(isFine(made)).toBe(false);
      for (const { title, text } of made.alerts)
        expect(title + plainText(text)).not.toMatch(/undefined|NaN|[\p{Cc}\p{Cf}]/u);
    }),
    { numRuns: 10_000, seed: 3 },
  );
});
