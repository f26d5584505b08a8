import { expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { findRefusedSettings, refuseNewSettings } from "#core/cluster/refused-settings.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { findPhpValueProblem } from "#core/settings/php-problems.ts";
import { formatSiteOptions, withSiteOptions } from "#core/settings/site-options.ts";

const toSite = (php: object, name = "shop") => HostedSite.parse({ name, domains: [`${name}.example.org`], php });
const toBlueprint = (...sites: HostedSite[]) => Blueprint.parse({ name: "prod", operators: ["192.0.2.1/32"], sites });

test.each([
  ["memory_limit", "lots", "“lots” is not a size; write a size such as 256M, or -1 for no limit"],
  ["memory_limit", "0", "“0” is less than the 2M that PHP needs; write a size such as 256M, or -1 for no limit"],
  ["date.timezone", "Europe/Berln", "“Europe/Berln” is not a time zone that PHP knows; did you mean Europe/Berlin?"],
  ["date.timezone", "+02:00", "“+02:00” is not a time zone that PHP knows; write a name such as Europe/Berlin or UTC"],
  ["upload_max_filesize", "1T", "“1T” is not a size; write a whole number with K, M or G, such as 32M"],
  ["session.gc_maxlifetime", "2h", "“2h” is not a whole number; write digits without a unit"],
  ["max_execution_time", "unlimited", "“unlimited” is not a number; write digits without a unit"],
  ["session.cookie_secure", "enabled", "“enabled” is neither on nor off; write one of these"],
  ["error_reporting", "E_NOTISE", "“E_NOTISE” is not an error level of PHP; write E_ALL & ~E_NOTICE, or a number"],
])("%s = %s is refused in a command and in nonet.yaml", (name, value, message) => {
  expect(() => withSiteOptions(toSite({}), { php: `+${name} = ${value}` })).toThrow(`php: ${name}: ${message}`);
  const blueprint = toBlueprint(toSite({ [name]: value }));
  expect(findRefusedSettings(blueprint)).toMatchObject([{ path: ["sites", 0, "php", name], message }]);
  expect(() => refuseNewSettings(blueprint, toBlueprint(toSite({})))).toThrow(
    `Cluster prod, site shop, \`sites.php.${name}\`: ${message}`,
  );
});

test.each([
  ["memory_limit", -1],
  ["memory_limit", "${MEMORY}"],
  ["memory_limit", "1.5G"],
  ["max_execution_time", "30s"],
  ["display_errors", "stderr"],
  ["display_errors", false],
  ["output_buffering", "Off"],
  ["session.cookie_secure", ""],
  ["error_reporting", "-1"],
  ["error_reporting", "E_ALL & ~E_NOTICE"],
  ["newrelic.appname", "lots"],
])("%s = %s is accepted", (name, value) => {
  expect(findPhpValueProblem(name, value)).toBeUndefined();
});

test("a stored site keeps such a value until somebody changes or removes it, and no other site gets it", () => {
  const site = toSite({ memory_limit: "lots" });
  const retyped = withSiteOptions(site, { php: `${formatSiteOptions(site).php}; max_input_vars = 3000` });
  expect(retyped.php).toEqual({ memory_limit: "lots", max_input_vars: "3000" });
  expect(withSiteOptions(site, { php: "-memory_limit = lots" }).php).toEqual({});

  const file = toBlueprint(site);
  expect(() => refuseNewSettings(file, file)).not.toThrow();
  const correctedInChat = toBlueprint(toSite({ memory_limit: "256M" }));
  expect(() => refuseNewSettings(file, correctedInChat, file)).not.toThrow();
  expect(() => refuseNewSettings(toBlueprint(site, toSite(site.php, "blog")), file)).toThrow("site blog");
});
