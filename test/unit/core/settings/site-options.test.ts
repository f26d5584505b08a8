import { completeSite } from "../../../../src/core/settings/site-app.ts";
import { withSiteOptions, formatSiteOptions } from "../../../../src/core/settings/site-options.ts";
import type { SiteOptions } from "../../../../src/core/command/site-view.ts";
import { HostedSite } from "../../../../src/core/settings/hosted-site.ts";
import { expect, test } from "vitest";

const site = HostedSite.parse({ name: "shop", domains: ["shop.example.org"], app: "drupal" });
const job = (schedule: string, ...run: string[]) => ({ schedule, run });

test.for([
  [
    { domains: "https://Shop.example.org/\r\nwww.müller.example., shop.example.org" },
    { domains: ["shop.example.org", "www.xn--mller-kva.example"] },
  ],
  [
    { cron: "# mails\r\n*/5  * * * *\tphp a.php; 0 3 * * * sh -c “a; b > c”" },
    { cron: [job("*/5 * * * *", "php", "a.php"), job("0 3 * * *", "sh", "-c", "a; b > c")] },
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
  [{ proxies: "none" }, { proxies: [] }],
])("%j is understood", ([given = {}, wanted = {}]) => {
  expect(withSiteOptions(site, given as Partial<SiteOptions>)).toEqual({ ...site, ...wanted });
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
  [{ proxies: "0.0.0.0/0" }, "everybody in it can claim any address"],
  [{ proxies: "2000::/3" }, "everybody in it can claim any address"],
  [{ check: "up" }, "check: a path looks like"],
] as const)("%j is refused", ([given, why]) => {
  expect(() => withSiteOptions(site, given)).toThrow(why);
});

test("what the form shows means the same when it is sent back", () => {
  const own = { ...site, commands: { say: ["echo", 'a "b"; \\c'] }, php: { include_path: ".;lib", log_errors: true } };
  const { commands, php, cron } = withSiteOptions(site, formatSiteOptions(own));
  expect({ commands, php, cron }).toEqual({ commands: own.commands, php: own.php, cron: completeSite(site).cron });
});
