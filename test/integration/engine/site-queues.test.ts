import { expect, onTestFinished, test } from "vitest";
import { describeQueuePosition } from "#core/cards/run-queue-position.ts";
import type { Playbook, Run } from "#core/run/playbook.ts";
import type { SiteScope } from "#core/run/site-scope.ts";
import { placesForSites } from "#engine/runs/queue-order.ts";
import { demo, describeTurn, held, ok, quick } from "#test/harness/bot/queued-runs.ts";
import { eventOf, never, openTestEngine, secondInstance, testPlaybook, type Input } from "#test/harness/engine.ts";
import { onBothStores, onPostgres } from "#test/harness/store/stores.ts";
import type { StorageLocation } from "#store/state.ts";
import { toPlain } from "#core/util/text.ts";

type Rest = Omit<SiteScope, "sites">;
const scoped = (playbook: Playbook<Input>, sites: string[], rest: Rest = {}): Playbook<Input> => ({
  ...playbook,
  scope: () => ({ sites, ...rest }),
});
function heldFor(name: string, sites: string[], rest?: Rest) {
  const { playbook, ...controls } = held(name);
  return { ...controls, playbook: scoped(playbook, sites, rest) };
}
const pause = scoped(quick("pause"), ["shop"], { isBrief: true, isBesideBuild: true, changesGate: true });
const resume = scoped({ ...quick("resume"), isUrgent: true }, ["shop"], { isBrief: true, changesGate: true });
const rollback = scoped(quick("rollback"), ["shop"], { isBrief: true });

async function open(playbooks: readonly Playbook<Input>[], location: StorageLocation) {
  const opened = await openTestEngine(playbooks, { location });
  let closing: Promise<void> | undefined;
  const close = () => (closing ??= opened.close());
  onTestFinished(close);
  const start = async (playbook: Playbook<Input>) => (await opened.engine.start(playbook, demo, "alice")).runId;
  const finish = async (id: string) => (await opened.engine.finished(id, never)).state;
  return { ...opened, close, start, finish, describeTurn: (id: string) => describeTurn(opened, id) };
}

/** A run for a site that holds the configuration while it does `work`. */
const configuring = (site: string, work: (run: Run) => Promise<unknown>) =>
  scoped(
    testPlaybook({
      name: `configure ${site}`,
      async run(run) {
        await run.services.turns?.hold();
        await work(run);
        await run.services.turns?.release();
        return ok;
      },
    }),
    [site],
  );

onBothStores((store) => {
  test("runs for different sites overlap; one waits for each of its own sites, and for what it needs", async () => {
    const blog = heldFor("blog", ["blog"], { needs: "backups" });
    const others = [
      scoped(quick("both"), ["wiki", "blog"]),
      scoped(quick("restore"), ["club"], { needs: "backups" }),
      scoped(quick("shop"), ["shop"]),
    ];
    const bot = await open([blog.playbook, ...others], await store.location());
    await bot.start(blog.playbook);
    const [both = "", restore = "", shop = ""] = await Array.fromAsync(others, bot.start);
    expect(await bot.finish(shop)).toBe("done");
    expect(await Promise.all([both, restore].map(bot.describeTurn))).toEqual(["1: blog", "1: blog"]);
    blog.release();
    expect(await Promise.all([both, restore].map(bot.finish))).toEqual(["done", "done"]);
  });

  test("a change of the cluster runs alone, and later runs for sites wait behind it", async () => {
    const [blog, cluster] = [heldFor("blog", ["blog"]), held("failover")];
    const shop = scoped(quick("shop"), ["shop"]);
    const bot = await open([blog.playbook, cluster.playbook, shop], await store.location());
    await bot.start(blog.playbook);
    expect(await bot.describeTurn(await bot.start(cluster.playbook))).toBe("1: blog");
    const id = await bot.start(shop);
    expect(toPlain(describeQueuePosition(await eventOf(bot.engine, id, "run.waiting")))).toMatch(
      /^2nd in the queue, after \/cluster failover demo, queued by alice/,
    );
    blog.release();
    await cluster.entered;
    expect(await bot.engine.view(id)).toMatchObject({ state: "queued", waits: { position: 1 } });
    cluster.release();
    expect(await bot.finish(id)).toBe("done");
  });

  test("a pause and a rollback pass a change of the cluster that waits anyway", async () => {
    const blog = heldFor("blog", ["blog"]);
    const bot = await open([blog.playbook, quick("failover"), pause, rollback], await store.location());
    await bot.start(blog.playbook);
    const failover = await bot.start(quick("failover"));
    for (const brief of [pause, rollback]) expect(await bot.finish(await bot.start(brief))).toBe("done");
    blog.release();
    expect(await bot.finish(failover)).toBe("done");
  });

  test("brief runs do not starve a change of the cluster that waits only for one of them", async () => {
    const blog = heldFor("blog", ["blog"], { isBrief: true });
    const bot = await open([blog.playbook, quick("failover"), rollback], await store.location());
    await bot.start(blog.playbook);
    await bot.start(quick("failover"));
    const id = await bot.start(rollback);
    expect(await bot.describeTurn(id)).toBe("2: failover");
    blog.release();
    expect(await bot.finish(id)).toBe("done");
  });

  test("a pause goes on beside a build of the cluster, and beside no other change of it", async () => {
    const [build, failover] = [held("build"), held("failover")];
    const bot = await open([build.playbook, failover.playbook, pause, rollback], await store.location());
    await bot.start(build.playbook);
    expect(await bot.finish(await bot.start(pause))).toBe("done");
    expect(await bot.describeTurn(await bot.start(rollback))).toBe("1: build");
    await bot.start(failover.playbook);
    build.release();
    await failover.entered;
    expect(await bot.describeTurn(await bot.start(pause))).toBe("1: failover");
    failover.release();
  });

  test("a pause passes a rollback that waits for a build, and no resume", async () => {
    const build = held("build");
    const bot = await open([build.playbook, pause, resume, rollback], await store.location());
    onTestFinished(() => build.release());
    await bot.start(build.playbook);
    await bot.start(rollback);
    const id = await bot.start(pause);
    expect(await bot.engine.view(id)).toMatchObject({ waits: null });
    expect(await bot.finish(id)).toBe("done");
    await bot.start(resume);
    expect(await bot.describeTurn(await bot.start(pause))).toBe("2: resume");
  });

  test("a resume is urgent, and still follows an earlier pause", async () => {
    const deploy = heldFor("deploy", ["shop"]);
    const order: string[] = [];
    const playbooks = [scoped(quick("import"), ["shop"]), pause, resume].map((playbook) => ({
      ...playbook,
      run: async () => {
        order.push(playbook.name);
        return ok;
      },
    }));
    const bot = await open([deploy.playbook, ...playbooks], await store.location());
    await bot.start(deploy.playbook);
    const ids = await Array.fromAsync(playbooks, bot.start);
    deploy.release();
    await Promise.all(ids.map(bot.finish));
    expect(order).toEqual(["pause", "resume", "import"]);
  });

  test("long runs have a few places, and a brief one needs none", async () => {
    const long = Array.from({ length: placesForSites }, (_, at) => heldFor(`long${at}`, [`site${at}`]));
    const further = scoped(quick("further"), ["blog"]);
    const bot = await open([...long.map(({ playbook }) => playbook), further, rollback], await store.location());
    for (const { playbook } of long) await bot.start(playbook);
    const id = await bot.start(further);
    expect(await bot.describeTurn(id)).toBe("1: places");
    expect(await bot.finish(await bot.start(rollback))).toBe("done");
    long[0]?.release();
    expect(await bot.finish(id)).toBe("done");
    for (const { release } of long) release();
  });

  test("a lock holds runs for sites, and its end starts them all", async () => {
    const sites = ["blog", "shop"].map((site) => heldFor(site, [site]));
    const bot = await open(
      sites.map(({ playbook }) => playbook),
      await store.location(),
    );
    await bot.engine.lock("demo", "carol", "audit");
    const ids = await Array.fromAsync(sites, ({ playbook }) => bot.start(playbook));
    expect(await Promise.all(ids.map(bot.describeTurn))).toEqual(["1: audit", "2: audit"]);
    await bot.engine.unlock("demo", "carol", null);
    await Promise.all(sites.map(({ entered }) => entered));
    for (const { release } of sites) release();
  });

  test("one run at a time holds the configuration, also through a restart that replays an earlier release", async () => {
    const location = await store.location();
    const order: string[] = [];
    const note = (run: Run, name: string, wait?: (signal: AbortSignal) => Promise<unknown>) =>
      run.step({ name, title: name }, async ({ signal }) => {
        await wait?.(signal);
        order.push(name);
        return { sentence: "Done." };
      });
    const createBlog = (wait?: (signal: AbortSignal) => Promise<unknown>) =>
      configuring("blog", async (run) => {
        await note(run, "first");
        await run.services.turns?.release();
        await note(run, "between");
        await run.services.turns?.hold();
        await note(run, "second", wait);
      });
    const shop = configuring("shop", (run) => note(run, "shop"));
    const hanging = createBlog(async (signal) => {
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      signal.throwIfAborted();
    });
    const before = await open([hanging, shop], location);
    const holder = await before.start(hanging);
    await eventOf(before.engine, holder, "step.started", 3);
    const id = await before.start(shop);
    expect(await eventOf(before.engine, id, "step.said")).toMatchObject({
      sentence: `Waiting until run ${holder.slice(0, 8)} has changed the configuration of the nodes.`,
    });
    await before.close();

    const after = await open([createBlog(), shop], location);
    expect(await after.finish(id)).toBe("done");
    expect(order).toEqual(["first", "between", "second", "shop"]);
  });

  test("a run that waits for the configuration can be cancelled", async () => {
    const holder = held();
    const blog = configuring("blog", (run) => holder.playbook.run(run, demo));
    const shop = configuring("shop", () => Promise.resolve());
    const bot = await open([blog, shop], await store.location());
    await bot.start(blog);
    await holder.entered;
    const id = await bot.start(shop);
    await eventOf(bot.engine, id, "step.said");
    await bot.engine.cancel(id, "bob");
    expect(await bot.finish(id)).toBe("cancelled");
    holder.release();
  });

  test("a run learns the room that others have reserved, until they end", async () => {
    const holder = held();
    const seen: unknown[] = [];
    const reserving = (site: string, then: Playbook<Input>) => {
      const run = async (run: Run) => {
        seen.push(await run.services.turns?.reserve({ db: 5 }));
        return then.run(run, demo);
      };
      return scoped(testPlaybook({ name: site, run }), [site]);
    };
    const [blog, shop] = [reserving("blog", holder.playbook), reserving("shop", quick("end"))];
    const bot = await open([blog, shop], await store.location());
    const first = await bot.start(blog);
    await holder.entered;
    await bot.finish(await bot.start(shop));
    holder.release();
    await bot.finish(first);
    await bot.finish(await bot.start(shop));
    expect(seen).toEqual([{ db: 0 }, { db: 5 }, { db: 0 }]);
  });
});

onPostgres((store) => {
  test("two instances never give the configuration to two runs", async () => {
    let holders = 0;
    let most = 0;
    const playbooks = Array.from({ length: 12 }, (_, at) =>
      configuring(`site${at}`, async (run) => {
        most = Math.max(most, (holders += 1));
        await run.step({ name: "change", title: "Change" }, () => Promise.resolve({ sentence: "Done." }));
        holders -= 1;
      }),
    );
    const location = await store.location();
    const [one, two] = [await open(playbooks, location), await open(playbooks, secondInstance(location))];
    const ids = await Promise.all(playbooks.map((playbook, at) => (at % 2 === 0 ? one : two).start(playbook)));
    expect(new Set(await Promise.all(ids.map(one.finish)))).toEqual(new Set(["done"]));
    expect(most).toBe(1);
  });
});
