import { describe, expect, test } from "vitest";
import { AddInput } from "#playbooks/sites/steps/resolve-addition.ts";
import { Blueprint } from "#core/cluster/blueprint.ts";
import { refuseNewSettings } from "#core/cluster/refused-settings.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { withSiteOptions } from "#core/settings/site-options.ts";

const shop = HostedSite.parse({ name: "shop", domains: ["shop.example.org"] });
const toBlueprint = (keys: object) => Blueprint.parse({ name: "prod", operators: ["198.51.100.7/32"], ...keys });
const withDomain = (domain: string) =>
  toBlueprint({ sites: [{ name: "shop", domains: ["shop.example.org", domain] }] });

const add = (domain: string) => AddInput.parse({ cluster: "prod", site: "shop", domain }).domain;
const change = (domain: string) => withSiteOptions(shop, { domains: `shop.example.org,${domain}` }).domains[1];

test.each([
  ["Müller.example", "xn--mller-kva.example"],
  ["HTTPS://www.Müller.example./", "www.xn--mller-kva.example"],
  ["例え。テスト", "xn--r8jz45g.xn--zckzah"],
  ["1.2.3.4.example.org", "1.2.3.4.example.org"],
  ["localhost.example.org", "localhost.example.org"],
  ["wiki.internal", "wiki.internal"],
])("%s is typed for %s", (typed, domain) => {
  expect([add(typed), change(typed)]).toEqual([domain, domain]);
});

const notWhole = "without a path, port or user";

describe.each([
  ["müller.example/path?x", notWhole],
  ["https://shop.example.org/blog", notWhole],
  ["müller.example:8080", notWhole],
  ["müller.example#top", notWhole],
  ["anna:secret@müller.example", notWhole],
  ["anna:secret@203.0.113.9", notWhole],
  ["müller.example\\path", "a domain looks like"],
  ["müller%2Eexample", "a domain looks like"],
  ["müller.example／path", "a domain looks like"],
  ["127.0.0.1", "127.0.0.1 is an IP address"],
  ["１２７.0.0.1", "127.0.0.1 is an IP address"],
  ["127.1", "is an IP address"],
  ["0x7f000001", "is an IP address"],
  ["[2001:db8::1]", "is an IP address"],
  ["localhost", "each visitor's own computer"],
  ["shop.LOCALHOST", "each visitor's own computer"],
  ["shop", "shop is not a full domain"],
  ["*.org", "*.org is not a full domain"],
])("%s", (domain, reason) => {
  test.each([add, change])("is refused by a command, with the reason (%#)", (give) => {
    expect(() => give(domain)).toThrow(reason);
    expect(() => give(domain)).not.toThrow("secret");
  });

  test("is refused in nonet.yaml", () => {
    expect(() => refuseNewSettings(withDomain(domain), undefined)).toThrow("a domain looks like");
    expect(() => refuseNewSettings(toBlueprint({ site: { domains: ["a.example.org", domain] } }), undefined)).toThrow(
      "a domain looks like",
    );
  });
});

test.each(["localhost", "127.0.0.1"])("a stored site with %s opens, keeps it, and can drop it", (domain) => {
  const stored = withDomain(domain);
  expect(() => refuseNewSettings(stored, stored)).not.toThrow();
  const changeTo = (domains: string) => withSiteOptions(stored.sites[0]!, { domains }).domains;
  expect(changeTo(`www.example.org,${domain}`)).toEqual(["www.example.org", domain]);
  expect(changeTo("www.example.org")).toEqual(["www.example.org"]);
});
