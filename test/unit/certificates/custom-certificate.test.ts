import { describe, expect, test } from "vitest";
import { Secret } from "../../../src/core/util/secret.ts";
import { createAuthority } from "../../../src/store/pki.ts";
import { aCluster } from "../../harness/fixtures/cluster.ts";
import { aCertificateJob } from "../../harness/serving/certificate-job.ts";

const domains = ["shop.example.org", "www.shop.example.org"];
const day = 86_400_000;

describe("a certificate of one's own", () => {
  const brought = aCluster({ site: { domains }, certificates: { file: "own.pem" } });
  const now = Date.now();
  const sign = async (names: readonly string[]) => {
    const authority = await createAuthority("Company", now);
    const { certificate, key } = await authority.sign({
      commonName: names[0] ?? "",
      usage: "server",
      domains: [...names],
    });
    return { key: key.reveal(), certificate, authority: authority.certificate.certificate };
  };

  test("is served, in whatever order the file has its parts, and none is ordered", async () => {
    const { key, certificate, authority } = await sign(["*.example.org", "*.shop.example.org"]);
    const file = new Secret(`notes\n${key}${authority}${certificate}`);
    const { world, keep, orders, certificates, problems } = aCertificateJob({ readFile: () => file });
    world.now = now;
    await keep(brought);
    const saved = certificates.stored.get("all-sites");
    expect([await problems(), orders, saved?.domains]).toEqual([{}, [], domains]);
    expect(saved?.certificate.startsWith(certificate.trimEnd())).toBe(true);
    world.now = (saved?.until ?? 0) - 20 * day;
    await keep(brought);
    expect((await problems())["all-sites"]).toMatch(
      /own\.pem expires on \d{4}-\d\d-\d\d\. Replace it and reload Nonet/,
    );
  });

  test.each([
    [
      "is for other domains",
      async () => Object.values(await sign(["shop.example.org"])).join(""),
      "does not cover www.shop.example.org",
    ],
    ["has no key", async () => (await sign(domains)).certificate, "it has no private key"],
    [
      "has another key",
      async () => (await sign(domains)).key + (await sign(domains)).certificate,
      "its key matches none",
    ],
    ["cannot be read", () => Promise.resolve(null), "own.pem cannot be read"],
  ])("that %s is named", async (_what, make, reason) => {
    const text = await make();
    const { world, keep, orders, problems } = aCertificateJob({
      readFile: () => (text === null ? null : new Secret(text)),
    });
    world.now = now;
    await keep(brought);
    expect((await problems())["all-sites"]).toContain(reason);
    expect(orders).toEqual([]);
  });
});
