// @module-tag ci
import type { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import tls from "node:tls";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createAccountKey, thumbprintOf } from "#certificates/acme/account-key.ts";
import { deactivateAccount } from "#certificates/acme/deactivation.ts";
import { maintainCertificates } from "#certificates/job.ts";
import { orderCertificate } from "#certificates/acme/order.ts";
import { findRenewal } from "#certificates/acme/renewal.ts";
import type { PublicCertificate } from "#core/cluster/site-certificates.ts";
import { createWebCertificate, generateSecrets } from "#store/generate.ts";
import { createCertificateRequest, readSignedCertificate } from "#store/pki.ts";
import { aCluster, aSite } from "#test/harness/fixtures/cluster.ts";
import { startAuthority, type Authority } from "#packages/fake-authority/src/authority.ts";
import { startBalancer, type Balancer } from "#test/harness/serving/balancer.ts";
import { openMemory } from "#test/harness/serving/certificate-memory.ts";
import { present } from "#test/harness/rendered-files.ts";

/** Sites of a cluster, the nginx of its balancer, and a real ACME authority whose certificates last twelve seconds. */
describe.runIf(present("pebble") && present("nginx"))("the certificates of sites", () => {
  const folder = mkdtempSync(join(tmpdir(), "certificates-"));
  const { signal } = new AbortController();
  // A wildcard beside a name below it, and a domain that is refused, keep no other from its own.
  const sites = [
    aSite("shop"),
    { ...aSite("wild"), domains: ["example.org", "*.example.org"] },
    { ...aSite("half"), domains: ["half.example.net", "refused.example.net"] },
  ];
  const secrets = generateSecrets("demo", [], Date.now());
  let authority: Authority;
  let balancer: Balancer;
  let web: Server;

  beforeAll(async () => {
    const known = await secrets;
    const { certificate, key } = await createWebCertificate(known.authority, Date.now());
    web = createServer({ cert: certificate, key: key.reveal() }, ({ headers }, response) => {
      response.end(`${String(headers["x-forwarded-proto"])} ${headers.host}`);
    });
    await once(web.listen(0, "127.0.0.1"), "listening");
    balancer = await startBalancer(aCluster({ sites }), [(web.address() as AddressInfo).port], known);
    authority = await startAuthority({ folder, httpPort: balancer.http, lifeSeconds: 12 });
    Object.assign(authority.rules, { pauseSeconds: 0, blocked: ["refused.example.net"] });
  });
  afterAll(async () => {
    await authority.close();
    await balancer.close();
    web.closeAllConnections();
    web.close();
    rmSync(folder, { recursive: true });
  });

  test("are each renewed in time, so that no visitor meets one that has ended", async () => {
    const cluster = aCluster({ sites, certificates: { directory: authority.directory } });
    const account = createAccountKey();
    const memory = openMemory({ key: account, thumbprint: thumbprintOf(account) });
    const txtRecords = {
      publish: (name: string, value: string) => authority.text("set", name, value),
      remove: (name: string, value: string) => authority.text("clear", name, value),
    };
    // The clock of Nonet and of the visitors. It follows the authority's, but stands still during a renewal, which may
    // take longer on a busy computer than these certificates last.
    let time = Date.now();
    let installed = "";
    const state = () => [...memory.stored.values()].map(({ fingerprint }) => fingerprint).join(" ") || "none";
    const keep = maintainCertificates({
      clock: { now: () => time, monotonic: () => time },
      signal,
      certificates: memory,
      findRenewal,
      deactivateAccount,
      createRequest: createCertificateRequest,
      readSigned: readSignedCertificate,
      readFile: () => null,
      order: (order, aborted) => orderCertificate({ ...order, txtRecords }, aborted),
      hasZone: () => Promise.resolve(true),
      fetchText: async (_domain, path) => (await fetch(`http://127.0.0.1:${balancer.http}${path}`)).text(),
      isInstalled: () => Promise.resolve(installed === state()),
      install: async () => {
        const now = state();
        const certificates: ReadonlyMap<string, PublicCertificate> = new Map(memory.stored);
        const acme = { thumbprint: thumbprintOf(account), certificates };
        await balancer.install(cluster, { ...(await secrets), fencing: null, acme });
        installed = now;
      },
    });
    const ca = await authority.root();
    const met = new Map(sites.map(({ name }) => [name, new Set<string>()]));
    const failures: string[] = [];
    const visit = async ({ name, domains: [servername = ""] }: (typeof sites)[number]) => {
      const arrival = time;
      const socket = tls.connect({
        host: "127.0.0.1",
        port: balancer.https,
        servername,
        ca,
        rejectUnauthorized: false,
      });
      await once(socket, "secureConnect");
      const certificate = socket.getPeerX509Certificate() as X509Certificate;
      socket.destroy();
      met.get(name)?.add(certificate.serialNumber);
      // OpenSSL goes by the computer's clock.
      const refusal = String(socket.authorizationError);
      if (!socket.authorized && refusal !== "CERT_HAS_EXPIRED") failures.push(`${name}: ${refusal}`);
      if (certificate.checkHost(servername) === undefined) failures.push(`${name}: for another name`);
      if (certificate.validToDate.getTime() <= arrival) failures.push(`${name}: ended`);
    };
    // The second look orders without the refused domain.
    await keep(cluster);
    await keep(cluster);
    const looks = new Set<Promise<void>>();
    const count = async () => {
      if (looks.size === 0) time = Math.min(Date.now(), time + 1000);
      const look: Promise<void> = keep(cluster).then(() => void looks.delete(look));
      looks.add(look);
      await Promise.all(sites.map(visit));
      return Math.min(...[...met.values()].map(({ size }) => size));
    };
    // The first certificate, and two renewals.
    await expect.poll(count, { timeout: 120_000 }).toBeGreaterThanOrEqual(3);
    await Promise.all(looks);
    expect(failures).toEqual([]);
  });

  test("lead visitors of those sites to HTTPS, and leave others where they are", async () => {
    const visit = async (host: string) => {
      const asked = get({ host: "127.0.0.1", port: balancer.http, path: "/a?b=c", headers: { host } });
      const [response] = (await once(asked, "response")) as [IncomingMessage];
      const text = (await response.setEncoding("utf8").toArray()).join("");
      return [response.statusCode, response.headers.location ?? text];
    };
    expect(await visit("shop.example.org")).toEqual([301, "https://shop.example.org/a?b=c"]);
    expect(await visit("other.example.com")).toEqual([200, "http other-hosts"]);
  });
});
