import { expect } from "vitest";
import { openRealStorage } from "#test/harness/lab/real-storage.ts";
import { scriptOf, statesIn } from "#test/harness/nodes/read-state.ts";
import { mountStage } from "#cluster/storage/desired/content.ts";
import { mountOptions } from "#cluster/storage/ops/mount-options.ts";
import type { StandaloneScenario } from "../scenario.ts";
import { playParts } from "../shared/parts.ts";

async function play(): Promise<void> {
  /** Asks for a file on web2, has web1 write it, and looks again. */
  async function findNewFile(name: string): Promise<string> {
    await storage.run("web2", `test ! -e /srv/www/${name}`);
    await storage.run("web1", `echo new >/srv/www/${name}`);
    return storage.run("web2", `test -e /srv/www/${name} && cat /srv/www/${name} || echo missing`);
  }

  const storage = await openRealStorage();
  await using stack = new AsyncDisposableStack();
  stack.defer(storage.close);

  await playParts({
    "mounts anew where a web server has other options, and then shows it each new file at once": async () => {
      const { run } = storage;
      const want = mountOptions.state.parse(mountStage.items.find(({ operation }) => operation === mountOptions)?.want);
      const compare = async () =>
        mountOptions.diff(statesIn(mountOptions, await run("web2", scriptOf(mountOptions, [want])), [want])[0], want);
      // Longer than any release remembered a missing name, so that a slow machine shows it, too.
      await run("web2", "from=$(findmnt -no SOURCE /srv/www); umount /srv/www; mount -o actimeo=600 $from /srv/www");
      expect(await findNewFile("before")).toBe("missing\n");

      // Like the PHP of a site, which cannot get its socket once it runs.
      await run(
        "web2",
        `cd /run/systemd/system; printf '[Socket]\\nListenStream=/run/a.sock' >site-a-pages.socket
      printf '[Service]\\nExecStart=sleep 600' >site-a-pages.service; systemctl start site-a-pages.socket site-a-pages.service`,
      );
      const changes = await compare();
      expect(changes).toContainEqual({ field: "lookupcache", have: "default", want: "lookupcache=pos" });
      for (const action of mountOptions.apply(want, changes, undefined))
        if (action.kind === "run") await run("web2", action.script);

      expect(await compare()).toEqual([]);
      expect(await run("web2", "systemctl is-active site-a-pages.socket site-a-pages.service")).toBe(
        "active\nactive\n",
      );
      for (const name of ["a", "b", "c"]) expect(await findNewFile(name)).toBe("new\n");
    },

    "shows an overwritten and a deleted file after a second": async () => {
      const { run } = storage;
      await run("web1", "cd /srv/www; echo old >code.php; echo old >deleted");
      await run("web2", "cd /srv/www; cat code.php deleted");
      await run("web1", "cd /srv/www; echo longer >code.php; rm deleted");
      // The time is the promise.
      expect(await run("web2", "cd /srv/www; sleep 1.1; stat -c %s code.php; test -e deleted || echo gone")).toBe(
        "7\ngone\n",
      );
    },

    "runs overwritten code within five seconds, although OPcache has the old one": async () => {
      const { run } = storage;
      const write = (version: string) =>
        `echo '<?php echo "${version} ", (int) opcache_is_script_cached(__FILE__);' >/srv/www/page.php`;
      const ask = "curl -s --retry 30 --retry-connrefused --retry-delay 1 127.0.0.1:8000/page.php";
      await run("web1", `${write("old")}; touch -d '1 hour ago' /srv/www/page.php`);
      await run("web2", "php -n -d zend_extension=opcache -S 127.0.0.1:8000 -t /srv/www >/dev/null 2>&1 &");
      expect(await run("web2", ask)).toBe("old 1");
      await run("web1", write("new"));
      expect(await run("web2", `${ask} >/dev/null; sleep 4; ${ask}`)).toMatch(/^new /);
    },

    "loses no line that a site sends to the journal from its sandbox, as Laravel does": async () => {
      const log = `php -n -r 'openlog("shop", 0, LOG_USER); array_map("syslog", array_fill(0, 100, LOG_ERR), range(1, 100));'`;
      const script = `systemd-run --quiet --wait --uid www-data --unit site-shop-log ${log}; journalctl --sync; journalctl -qt shop | wc -l`;
      expect(await Promise.all([storage.run("web1", script), storage.run("web2", script)])).toEqual(["100\n", "100\n"]);
    },

    "loses no line that both web servers append under a lock": async () => {
      // Without LOCK_NB, each wait would take 30 s under User Mode Linux; see the lab's limits.
      const line = `$log = fopen("/srv/www/log", "a"); while (!flock($log, LOCK_EX | LOCK_NB)); fwrite($log, "line\\n"); fclose($log);`;
      const append = `php -n -r 'for ($i = 0; $i < 100; $i++) { ${line} }'`;
      await Promise.all([storage.run("web1", append), storage.run("web2", append)]);
      expect(await storage.run("web1", "wc -l </srv/www/log")).toBe("200\n");
    },

    "lets nginx into a site's folder by a group that only web servers know it to have": async () => {
      await storage.run(
        "web1",
        "install -d -o 30000 -g www-data -m 0750 /srv/www/site; echo page >/srv/www/site/index",
      );
      const read = (groups: string) =>
        storage.run(
          "web2",
          `setpriv --reuid 19999 --regid 19999 --groups ${groups} cat /srv/www/site/index || echo denied`,
        );
      // NFS sends only the first sixteen, and nginx has one for each site.
      const ofSites = Array.from({ length: 20 }, (_, at) => 30_000 + at).join(",");
      expect([await read(ofSites), await read(`${ofSites},www-data`)]).toEqual(["denied\n", "page\n"]);
    },

    "does not let writers slow a resync to DRBD's default": async () => {
      expect(await storage.run("nfs1", "drbdsetup show r0")).toMatch(/c-min-rate\s+20480k/);
    },

    "keeps a synced file and a held lock when it moves": async () => {
      const { run, move } = storage;
      const tryLock = () => run("web2", "flock --nonblock /srv/www/locked echo free || echo held");
      const holder = "exec 9>/srv/www/locked; flock 9; echo >/run/locked; read line </run/last-line; echo $line >&9";
      await run("web1", "echo kept >/srv/www/synced; sync /srv/www/synced; mkfifo /run/locked /run/last-line");
      await run("web1", `(${holder}) >/dev/null 2>&1 & cat /run/locked`);
      expect(await tryLock()).toBe("held\n");

      const active = await move();

      expect(await run(active, "drbdadm role r0; drbdadm dstate r0; findmnt -no SOURCE /srv/nfs")).toBe(
        "Primary/Secondary\nUpToDate/UpToDate\n/dev/drbd0\n",
      );
      expect(await run("web2", "cat /srv/www/synced")).toBe("kept\n");
      expect(await tryLock()).toBe("held\n");
      await run("web1", "echo moved >/run/last-line");
      expect(await run("web2", "flock /srv/www/locked cat /srv/www/locked")).toBe("moved\n");
      expect(await run(active, "cat /srv/nfs/www/locked")).toBe("moved\n");
    },
  });
}

export const realStorage: StandaloneScenario = {
  name: "real-storage",
  happens: "the storage pair and two web servers run on real DRBD and NFS, without a bot",
  holds: "files, locks and caches behave as the manual says, even when the storage fails over",
  minutes: 2,
  needs: "nothing",
  run: "ci",
  play,
};
