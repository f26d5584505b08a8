import { completeSite } from "#core/settings/site-app.ts";
import {
  withSiteOptions,
  formatSiteOptions,
  pinSiteOptions,
  type TypedSiteOptions,
} from "#core/settings/site-options.ts";
import { sftpUserExample } from "#core/settings/sftp-user.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { expect, test } from "vitest";

const site = HostedSite.parse({ name: "shop", domains: ["shop.example.org"], app: "drupal" });
const git = "https://git.example.org/shop.git";
const { key } = sftpUserExample;
const job = (schedule: string, ...run: string[]) => ({ schedule, run });

test.for([
  [
    { domains: "https://Shop.example.org/\r\nwww.müller.example., shop.example.org" },
    { domains: ["shop.example.org", "www.xn--mller-kva.example"] },
  ],
  [
    { cron: "# mails\r\n*/5  * * * *\tphp a.php; 0 3 * * * sh -c “a; b > c”" },
    {
      cron: [...completeSite(site).cron, job("*/5 * * * *", "php", "a.php"), job("0 3 * * *", "sh", "-c", "a; b > c")],
    },
  ],
  [{ cron: "None" }, { cron: [] }],
  [
    { commands: "clear-cache:\u00A0php artisan cache:clear" },
    { commands: { "clear-cache": ["php", "artisan", "cache:clear"] } },
  ],
  [
    { php: '; old\nMemory_Limit=256M\ndisplay_errors = Off\ninclude_path = ".;lib"' },
    { php: { memory_limit: "256M", display_errors: false, include_path: ".;lib" } },
  ],
  [{ shared: "storage/app/, uploads" }, { shared: ["storage/app", "uploads"] }],
  [
    { proxies: "Cloudflare, 203.0.113.0/24\n2001:DB8::1; cloudflare" },
    { proxies: ["cloudflare", "203.0.113.0/24", "2001:db8::1"] },
  ],
  [{ proxies: "none" }, {}],
  [
    { storageMb: "10GB", uploadMb: 256, phpWorkers: "7" },
    { storageMb: 10_240, uploadMb: 256, phpWorkers: 7 },
  ],
  [{ mainDomain: "https://Shop.example.org/" }, { mainDomain: "shop.example.org" }],
  [{ ref: "next", repository: git }, { source: { git, ref: "next" } }],
  [{ ref: '"default"', repository: git }, { source: { git, ref: "default" } }],
  [{ mailFrom: "shop@example.org" }, { mail: { from: "shop@example.org", hourly: 200 } }],
  [{ mailHourly: 0 }, { mail: { hourly: 0 } }],
  [{ documentRoot: "web", cache: "off" }, {}],
  [
    { documentRoot: "web", app: "laravel" },
    { app: "laravel", documentRoot: "web" },
  ],
  [
    { cron: "+0 3 * * * php a.php", app: "php" },
    { app: "php", cron: [job("0 3 * * *", "php", "a.php")] },
  ],
  [
    { build: "npm ci; npm run build" },
    {
      build: [
        ["npm", "ci"],
        ["npm", "run", "build"],
      ],
    },
  ],
])("%j is understood", ([given = {}, wanted = {}]) => {
  expect(withSiteOptions(site, given as TypedSiteOptions)).toEqual({ ...site, ...wanted });
});

test.for([
  [{ cron: "*/5 * * * * php a.php >/dev/null 2>&1" }, "has >, which only a shell understands"],
  [{ cron: "@daily php a.php" }, "does not look like “*/5 * * * * php"],
  [{ cron: "61 * * * * php a.php" }, "cron: a schedule looks like"],
  [{ commands: "Clear: php a.php" }, "commands: a command name looks like clear-cache"],
  [{ domains: "none" }, "domains: a site needs a domain"],
  [{ shared: "../other" }, "shared: a site folder looks like"],
  [{ proxies: "fastly" }, "proxies: a proxy is cloudflare, an address, or a network"],
  [{ proxies: "203.0.113.0/33" }, "proxies: a proxy is cloudflare"],
  [{ proxies: "::ffff:203.0.113.1" }, "proxies: a proxy is cloudflare"],
  [{ proxies: "255.255.255.255" }, "proxies: a proxy is cloudflare"],
  [{ proxies: "0.0.0.0/0" }, "anybody in it can claim any visitor address"],
  [{ proxies: "2000::/3" }, "anybody in it can claim any visitor address"],
  [{ check: "up" }, "check: a path looks like"],
  [{ php: 'a_b = x"y' }, "php: a value is one line of at most 300 characters, without double quotes"],
  [{ php: "9 = 1" }, "php: use the setting's name from php.ini"],
  [{ php: "memory_limit" }, "php: “memory_limit” does not look like “memory_limit = 256M”."],
  [{ uploadMb: "0" }, "uploadMb: give a whole number from 1 to 4,096, or default."],
  [{ storageMb: "1.5GB" }, "storageMb: give a whole number from 100 to 10,000,000, or default."],
  [{ phpWorkers: "2G" }, "phpWorkers: give a whole number from 1 to 200"],
  [{ app: "rails" }, "app: give php, wordpress, laravel, drupal, static, or default."],
  [{ cache: "maybe" }, "cache: give on, off or default."],
  [{ documentRoot: "../x" }, "documentRoot: a site folder looks like"],
  [{ repository: "https://a:b@git.example.org/x" }, "repository: a repository URL looks like"],
  [{ ref: "next" }, "ref: shop has no repository."],
  [{ mailFrom: "shop" }, "mailFrom: a mail address looks like"],
  [{ mainDomain: "other.example.org" }, "mainDomain: the main domain must be one of the site's domains"],
  [{ domains: "default" }, "domains: this list has no default."],
  [{ domains: "-shop.example.org" }, "domains: a site needs a domain."],
  [{ domains: "a.example.org,+b.example.org" }, "domains: some entries have + or - before them"],
  [{ workers: "+" }, "workers: some entries have + or - before them"],
  [{ workers: "+21x php a.php" }, "workers: count must be at most 20."],
  [{ workers: "+2 php a.php" }, "does not look like “2x php artisan queue:work”"],
  [{ workers: '+php "a.php' }, "workers: A quote is not closed."],
  [{ commands: "-status" }, "commands: “status” cannot be removed, because it is not in the list."],
  [{ commands: "+a (safe): php a.php" }, "commands: a risk is reversible, outage or dataloss, not “safe”."],
  [{ files: `+alice ${key}` }, "files: an entry needs a name, a public key and a network"],
  [{ files: `+alice ${key} from 198.51.100.7` }, "files: a network needs a prefix length, like 198.51.100.7/32."],
  [{ files: `+alice ${key} from 198.51.100.0/24 for ever` }, "files: “ever” is not a duration such as 12h, 7d or 2w."],
  [{ files: `+alice ${key} from 198.51.100.0/24 until 2027-02-30` }, "files: a key's expiry time looks like"],
] as const)("%j is refused", ([given, why]) => {
  expect(() => withSiteOptions(site, given)).toThrow(why);
});

const own = job("0 3 * * *", "php", "a.php");
const posts = (schedule: string) => job(schedule, "php", "wp-cron.php");
test.for([
  ["wordpress", undefined, "0 3 * * * php a.php", [posts("* * * * *"), own]],
  ["laravel", undefined, "0 3 * * * php a.php", [job("* * * * *", "php", "artisan", "schedule:run"), own]],
  ["wordpress", [posts("*/5 * * * *"), job("0 4 * * *", "b")], "0 3 * * * php a.php", [posts("*/5 * * * *"), own]],
  ["wordpress", undefined, "*/9 * * * * php wp-cron.php", [posts("*/9 * * * *")]],
  ["wordpress", undefined, "none; 0 3 * * * php a.php", [own]],
  ["wordpress", undefined, "none\n# paused", []],
  ["wordpress", [], "0 3 * * * php a.php", [own]],
] as const)("%s with the jobs %j keeps its own unless “%s” replaces it", ([app, before, cron, wanted]) => {
  const changed = withSiteOptions(HostedSite.parse({ ...site, app, cron: before }), { cron });
  expect([changed.cron, withSiteOptions(changed, { cron }).cron]).toEqual([wanted, wanted]);
});

test("a command keeps its risk while it runs the same, also under another name", () => {
  const clear = { run: ["php", "clear.php"], risk: "reversible" as const };
  const commands = "clear: php clear.php; flush: php clear.php; other: php drop.php";
  const changed = withSiteOptions({ ...site, commands: { clear, other: clear } }, { commands });
  expect(changed.commands).toEqual({ clear, flush: clear, other: ["php", "drop.php"] });
});

const alice = { ...sftpUserExample, key: `${key} alice@laptop` };
const filled = HostedSite.parse({
  name: "shop",
  domains: ["shop.example.org", "old.example.org"],
  app: "wordpress",
  workers: [{ run: ["php", "queue.php"], count: 2 }],
  commands: { status: ["php", "status.php"], clear: { run: ["php", "clear.php"], risk: "reversible" } },
  php: { max_input_vars: 3000, memory_limit: "128M" },
  files: [alice],
});

test.for([
  ["domains", "+www.example.org, b.example.org", "shop.example.org|old.example.org|www.example.org|b.example.org"],
  ["domains", "+new.example.org,–OLD.example.org", "shop.example.org|new.example.org"],
  ["domains", "+ shop.example.org", "shop.example.org|old.example.org"],
  ["shared", "+media/", "wp-content/uploads|media"],
  ["cron", "+0 3 * * * php a.php", "* * * * * php wp-cron.php|0 3 * * * php a.php"],
  ["cron", "-php  wp-cron.php", ""],
  ["cron", "-* * * * * php wp-cron.php\n+*/5 * * * * php wp-cron.php", "*/5 * * * * php wp-cron.php"],
  ["workers", "+php artisan queue:work", "2x php queue.php|php artisan queue:work"],
  ["workers", "+3x php queue.php", "3x php queue.php"],
  ["workers", "-php queue.php", ""],
  ["commands", "-status", "clear (reversible): php clear.php"],
  ["commands", "+clear: php drop.php", "clear: php drop.php|status: php status.php"],
  ["commands", "+clear (dataloss): php clear.php; -status", "clear: php clear.php"],
  ["commands", "-clear; +status (outage): php status.php", "status (outage): php status.php"],
  ["php", "+memory_limit = 256M; -max_input_vars", "memory_limit = 256M"],
  ["files", "-alice", ""],
  ["files", `+alice ${key} from 192.0.2.0/24, 2001:db8::/48`, `alice ${key} from 192.0.2.0/24,2001:db8::/48`],
] as const)("%s=%j keeps the other entries", ([name, text, wanted]) => {
  const changed = withSiteOptions(filled, { [name]: text });
  expect(formatSiteOptions(changed)[name].replaceAll("\n", "|")).toBe(wanted);
  expect({ ...changed, [name]: null }).toEqual({ ...filled, [name]: null });
});

test("a removal that spells out another entry of that name is refused, and the hint names what is there", () => {
  expect(() => withSiteOptions(filled, { commands: "-status: php other.php" })).toThrow(
    expect.objectContaining({ hint: expect.stringContaining("The list has “status” and “clear”.") }),
  );
});

test.for([
  ["for 7d", "2027-01-17T12:01:00Z"],
  ["for 2 weeks", "2027-01-24T12:01:00Z"],
  ["until 2027-01-17", "2027-01-17T23:00:00Z"],
  ["until 2027-01-17 18:00", "2027-01-17T17:00:00Z"],
  ["until 2027-01-17 18:00 UTC", "2027-01-17T18:00:00Z"],
  ["until 2027-01-17T18:00:00Z", "2027-01-17T18:00:00Z"],
])("a key that is added %s ends at %s, whenever it is read again", ([end, until]) => {
  const now = Date.parse("2027-01-10T12:00:30Z");
  const typed = { files: `-alice; +bob ${key} from home for work from 192.0.2.0/24 ${end}` };
  const pinned = pinSiteOptions(typed, { zone: "Europe/Berlin", now });
  expect(pinSiteOptions(pinned, { zone: "UTC", now: now * 2 })).toEqual(pinned);
  expect(withSiteOptions(filled, pinned).files).toEqual([
    { name: "bob", key: `${key} from home for work`, from: ["192.0.2.0/24"], until },
  ]);
});
