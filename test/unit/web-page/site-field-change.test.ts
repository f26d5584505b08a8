import { expect, test } from "vitest";
import { normalizeOptions } from "#core/command/options.ts";
import { command } from "#core/command/command.ts";
import { formatFieldChange } from "#web-page/site-field-change.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { listSiteFields } from "#core/settings/site-option-input.ts";
import { formatSiteOptions, withSiteOptions } from "#core/settings/site-options.ts";
import { siteChange } from "#playbooks/sites/site-change.ts";

const change = command({ name: "site change", summary: "", access: "operator", playbook: siteChange });
const site = HostedSite.parse({
  name: "shop",
  domains: ["a.example.org", "b.example.org"],
  app: "wordpress",
  uploadMb: 128,
  commands: { clear: { run: ["sh", "-c", 'a; "b"'], risk: "reversible" } },
});
const findField = (name: string) => listSiteFields(site).find((field) => field.name === name)!;

test.for([
  ["domains", "a.example.org\r\nc.example.org\r\n", "-b.example.org\n+c.example.org", "a.example.org\nc.example.org"],
  ["domains", "b.example.org\na.example.org", "none\n", "b.example.org\na.example.org"],
  ["cron", "# ours\n0 3 * * * php a.php", "-* * * * * php wp-cron.php\n+0 3", "0 3 * * * php a.php"],
  ["cron", "", "-", ""],
  ["build", "a; b", "none\n", "a\nb"],
  ["commands", 'clear: sh -c "a"', "-clear (reversible)", "clear: sh -c a"],
  ["commands", "default", "default", ""],
  ["uploadMb", " ", "default", "default"],
  ["uploadMb", "1GB", "1GB", "1024"],
] as const)("the field %s with %j gives the site that text", ([name, typed, start, wanted]) => {
  const option = formatFieldChange(findField(name), typed) ?? "";
  expect(option.slice(0, start.length)).toBe(start);
  const values = normalizeOptions(change, { cluster: "demo", site: "shop", [name]: option });
  expect(formatSiteOptions(withSiteOptions(site, siteChange.input.parse(values)))[name]).toBe(wanted);
});

test("fields that are left as they are send nothing", () => {
  expect(listSiteFields(site).flatMap((field) => formatFieldChange(field, `${field.value}\n`) ?? [])).toEqual([]);
});
