import { setTimeout } from "node:timers/promises";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { toFailure } from "#core/util/errors.ts";
import { toPlain } from "#core/util/text.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { generateSecrets } from "#store/generate.ts";
import { newKeyPair } from "#store/login-keys.ts";
import { aCluster, secrets as sample } from "#test/harness/fixtures/cluster.ts";
import { applications, type NewSite } from "../shared/applications.ts";
import { report } from "#test/harness/lab/open-lab.ts";
import { bootMachine, enterOwnNetwork } from "../shared/machine.ts";
import { adaptDescription, makePackages } from "../shared/packages.ts";
import { openWebServer, visitPage } from "../shared/site.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";

async function play({ positionals }: Input): Promise<void> {
  const [folder, ...wanted] = positionals;
  if (folder === undefined || !existsSync(folder)) {
    throw new RangeError(
      "Usage: npm run trial -- applications-from-sources FOLDER [laravel] [drupal]\nFOLDER has a git directory for each package.",
    );
  }
  const chosen = applications.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
  const sites = chosen.map(({ name, app }) =>
    HostedSite.parse({
      ...{ name, domains: [`${name}.example.org`], app },
      source: { git: `ssh://root@127.0.0.1:322/root/${name}.git` },
    }),
  );
  const cluster = aCluster({ os: "debian13", sites });
  const oneWeb = { ...cluster, nodes: cluster.nodes.filter(({ role, index }) => role !== "web" || index === 1) };
  const { floating } = cluster;
  const tree = await enterOwnNetwork([floating.db.address, floating.lb.address]);
  const machine = await bootMachine(tree);
  const failures: Record<string, string> = {};
  try {
    const { inside, root } = machine;
    report("Debian runs. Reading the packages.");
    const place = "/usr/share/nonet-trial";
    mkdirSync(join(root, place));
    const packages = makePackages(folder, join(root, place), place);
    const secrets = { ...(await generateSecrets("demo", [], Date.now())), fencing: sample.fencing };
    const deployKey = newKeyPair();
    inside(`echo '${deployKey.publicKey}' >>/root/.ssh/authorized_keys`);
    const { deploy } = await openWebServer(oneWeb, secrets, { ...machine, deployKey });
    const composer = "COMPOSER_ALLOW_SUPERUSER=1 composer";
    inside(`git config --global user.name t; git config --global user.email t@example.org; git config --global init.defaultBranch main
${composer} config --global repo.packagist.org false; ${composer} config --global repo.trial composer file://${place}`);

    for (const [at, application] of chosen.entries()) {
      const { name, skeleton, instead } = application;
      const site = sites[at];
      if (site === undefined) continue;
      const [host = ""] = site.domains;
      const work = `/root/${name}`;
      const write: NewSite["write"] = (files) => {
        for (const [path, text] of Object.entries(files)) {
          mkdirSync(join(root, work, dirname(path)), { recursive: true });
          writeFileSync(join(root, work, path), text);
        }
      };
      const newSite: NewSite = {
        write,
        async deploy(message, more) {
          inside(`cd ${work}; git add --all; git commit -qm '${message}'; git push -q /root/${name}.git HEAD:main`);
          const { ok, verdict, text } = toPlain(await deploy({ ...site, ...more }));
          if (!ok) throw new Error(`${verdict}\n${text ?? ""}`);
          report(verdict);
        },
        async see(path, words, seconds = 30) {
          const end = Date.now() + seconds * 1000;
          for (;;) {
            const { status, text } = await visitPage(host, path);
            if (status === 200 && text.includes(words)) return report(`${host}${path} says “${words}”.`);
            if (Date.now() > end)
              throw new Error(`${path} answers ${status} without “${words}”: ${text.slice(0, 2000)}`);
            await setTimeout(500);
          }
        },
        run: (script, input) =>
          inside(`/usr/lib/nonet/in_site ${name} 600 /srv/sites/${name}/current sh -euc '${script}' 2>&1`, input),
        moveFiles: () => {
          const version = ".site-20261222110000-0";
          inside(`cd /srv/www/sites/${name}/files; mv shared ${version}; ln -s ${version} shared
/usr/lib/nonet/release follow ${name}`);
        },
      };
      try {
        // As `composer create-project` does it, in two parts: what it needs is packed once that is known.
        const version = packages.newestWith(skeleton, (tag) => {
          packages.pack(skeleton, tag);
          inside(`rm -rf ${work}; mkdir ${work}; cd ${work}; php -r '$zip = new ZipArchive(); $zip->open($argv[1]); $zip->extractTo(".");' ${packages.fileOf(skeleton, tag)}
rm -f composer.lock`);
          const file = join(root, work, "composer.json");
          writeFileSync(file, adaptDescription(readFileSync(file, "utf8"), instead));
          inside(`cd ${work}; ${composer} update --no-install --no-scripts --no-plugins --no-interaction 2>&1`);
        });
        packages.packLocked(readFileSync(join(root, work, "composer.lock"), "utf8"));
        inside(`git init -q --bare /root/${name}.git; cd ${work}; git init -q`);
        report(`${skeleton} ${version} has all that it needs.`);
        await application.live(newSite);
      } catch (error) {
        const { stdout = "", stderr = "" } = error as { readonly stdout?: string; readonly stderr?: string };
        failures[name] = [stdout === "" ? toFailure(error).message : stdout, toFailure(error).output, stderr]
          .filter(Boolean)
          .join("\n");
        report(`${name}: ${failures[name]}`);
      }
    }
  } finally {
    await machine.close();
  }
  console.log(JSON.stringify(Object.fromEntries(chosen.map(({ name }) => [name, failures[name] ?? "well"]))));
  if (Object.keys(failures).length > 0) throw new Error(`Failed: ${Object.keys(failures).join(", ")}.`);
}

/**
 * `npm run trial -- applications-from-sources FOLDER [NAME…]`: a new Laravel and a new Drupal, as their own installers make them, go from an empty repository
 * to visitors, on one Debian 13 with real systemd. FOLDER has their sources: a git directory for each package that they need, such as clones
 * of laravel/laravel and laravel/framework. A line of JSON says how each went.
 */
export const applicationsFromSources: StandaloneScenario = {
  name: "applications-from-sources",
  happens: "a new Laravel and a new Drupal are deployed from their sources",
  holds: "visitors see them",
  minutes: 15,
  needs: "nothing",
  run: "by name",
  play,
};
