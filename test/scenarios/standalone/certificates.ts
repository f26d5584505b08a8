import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
import tls from "node:tls";
import { toFailure } from "#core/util/errors.ts";
import { openLabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { report } from "#test/harness/lab/open-lab.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";
const domains = {
  blog: ["blog.example.net"],
  wild: ["example.org", "*.example.org"],
  shop: ["shop.example.org"],
  half: ["half.example.net", "refused.example.net"],
  refused: ["all-refused.example.net"],
};
const interrupted = ["order", "finalize", "certificate"] as const;

async function play({ positionals }: Input): Promise<void> {
  const minutes = Number(positionals[0] ?? 20);
  await using lab = await openLabInUse({ lifeSeconds: 600, zones: ["example.org"] });
  const { rules } = lab.authority;
  rules.blocked = ["refused.example.net", "all-refused.example.net"];
  await lab.edit({ sites: Object.entries(domains).map(([name, of]) => ({ name, domains: of })) });
  await lab.harness.type("/cluster build demo");

  /** What visitors of a domain met, from the first certificate on that they trusted. */
  const visits = Object.values(domains)
    .flat()
    .map((domain) => ({
      domain: domain.replace("*", "any"),
      handshakes: 0,
      certificates: new Set<string>(),
      failures: {} as Record<string, number>,
    }));

  async function look({ domain, certificates, failures }: (typeof visits)[number]): Promise<boolean> {
    const socket = tls.connect({ host: lab.address, port: 443, servername: domain, ca: lab.ca, timeout: 20_000 });
    socket.once("timeout", () => socket.destroy(new Error("no answer")));
    try {
      await once(socket, "secureConnect");
      certificates.add(socket.getPeerCertificate().serialNumber);
      return true;
    } catch (error) {
      const { message } = toFailure(error);
      if (certificates.size > 0) failures[message] = (failures[message] ?? 0) + 1;
      return false;
    } finally {
      socket.destroy();
    }
  }
  const visitors = setInterval(() => {
    for (const visit of visits) void look(visit).then((isTrusted) => (visit.handshakes += Number(isTrusted)));
  }, 1000);

  const begun = performance.now();
  for (let minute = 2; minute < minutes; minute += 2) {
    await setTimeout(Math.max(0, begun + minute * 60_000 - performance.now()));
    const kind = interrupted[(minute / 2) % interrupted.length] ?? "order";
    // The next answer of this kind is lost on its way.
    rules.spoil[kind] = () => null;
    report(`${minute} minutes: the next ${kind} is interrupted.`);
    if (minute % 10 === 6) await lab.harness.type("/failover lb demo");
    if (minute % 10 !== 0) continue;
    await lab.restart();
    report("The bot was started again.");
  }
  await setTimeout(Math.max(0, begun + minutes * 60_000 - performance.now()));
  clearInterval(visitors);
  const met = visits.map(({ certificates, ...rest }) => ({ ...rest, certificates: certificates.size }));
  console.log(JSON.stringify({ trial: "certificates", minutes, visits: met, at: new Date().toISOString() }));
  // A failover may cut a handshake off, but nobody may meet a certificate that has ended.
  const isWell = ({ domain, certificates, failures }: (typeof met)[number]) =>
    rules.blocked.includes(domain)
      ? certificates === 0
      : certificates > minutes / 10 && !Object.keys(failures).some((message) => message.includes("certificate"));
  const faulty = met.filter((visit) => !isWell(visit)).map(({ domain }) => domain);
  await lab.type("/site status demo");
  // The closing check then shows that the alerts about refused domains end.
  [rules.blocked, rules.spoil] = [[], {}];
  if (faulty.length > 0) throw new Error(`Visitors met wrong certificates at ${faulty.join(", ")}.`);
}

/**
 * `npm run trial -- certificates [MINUTES]`: sites in the lab whose certificates end after ten minutes, while orders are interrupted, the bot
 * starts again, the balancers fail over, an authority refuses domains, and a wildcard stands beside a name below it. A line of JSON says which certificates visitors
 * met, who came to each site every second. Where a lab runs, it goes on there.
 */
export const certificates: StandaloneScenario = {
  name: "renewals",
  groups: ["certificates", "hosting"],
  happens: "certificates last ten minutes, and certificate orders are interrupted",
  holds: "no visitor gets an expired certificate",
  minutes: 28,
  needs: "lab",
  run: "on request",
  play,
};
