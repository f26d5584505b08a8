// @module-tag full
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { aCluster, aSite } from "../../../../fixtures/cluster.ts";
import { present } from "../../../../support/rendered-files.ts";
import { startFpm, startWeb } from "../../../../support/web-server.ts";

const pages = {
  "plain.php": "<?php echo 'page';",
  "varying.php": "<?php header('Vary: Accept-Language'); echo 'page';",
  "expired.php": "<?php header('X-Accel-Expires: 0'); echo 'page';",
  "style.css": "a {}",
};

test.runIf(present("nginx") && present("php-fpm8.2")).for([
  ["alone", []],
  ["behind the second nginx", [aSite("deployed")]],
] as const)("a web server tells the balancers what a site says about caching, %s", async ([, others]) => {
  const { source: _, ...site } = aSite("shop");
  const web = await startWeb(aCluster({ sites: [site, ...others] }), await startFpm());
  const root = join(web.folder, "content/sites/shop/files/site");
  mkdirSync(root, { recursive: true });
  for (const [name, text] of Object.entries(pages)) writeFileSync(join(root, name), text);
  const visit = (name: string) => web.visit(`/${name}`, { host: "shop.example.org" });
  await expect.poll(() => visit("plain.php").catch(() => null), { timeout: 30_000 }).toMatchObject({ text: "page" });

  for (const name of ["plain.php", "style.css"]) expect((await visit(name)).headers["x-nonet-vary"]).toBe("none");
  expect((await visit("varying.php")).headers).not.toHaveProperty("x-nonet-vary");
  expect((await visit("expired.php")).headers["x-accel-expires"]).toBe("0");
});
