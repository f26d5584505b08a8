import PQueue from "p-queue";
import { expect, onTestFinished, test } from "vitest";
import type { Target } from "#core/cluster/target.ts";
import { toFailure } from "#core/util/errors.ts";
import { withTimeout } from "#core/util/with-timeout.ts";
import { placesOfAgents } from "#engine/runs/agent-limits.ts";
import { agentSessionsPerNode } from "#engine/runs/agent-sessions.ts";
import { FakeNotifier } from "#test/harness/bot/fake-notifier.ts";
import { held, quick } from "#test/harness/bot/queued-runs.ts";
import { eventOf, never, openTestEngine, routeTopics, testPlan, testPlaybook } from "#test/harness/engine.ts";
import { onBothStores } from "#test/harness/store/stores.ts";

const demo = { cluster: "demo" };
const ok = { ok: true, verdict: "done" };
const gate = () => Promise.withResolvers<void>();
const names = (count: number) => Array.from({ length: count }, (_, index) => ({ name: `agent${index}` }));
const reboot = { ...quick("reboot"), plan: async () => testPlan("reversible", "demo") };

onBothStores(({ location }) => {
  test("a person's run gets a place and an SSH session while eight agents start four slow reads each", async () => {
    const slow = Promise.withResolvers<void>();
    const sessions = new PQueue({ concurrency: 8 });
    const read: Target["read"] = (facts, { signal }) =>
      sessions.add(async () => (facts.length > 0 ? withTimeout(signal, slow.promise) : [])) as never;
    const reading = (name: string, facts: never[]) =>
      testPlaybook({
        name,
        risk: "read",
        run: async (run) => {
          await run.step({ name: "read", title: "Read" }, async ({ services, signal }) => {
            await services.connect("demo", { name: "db1" } as never).read(facts, { signal });
            return { sentence: "Read.", value: undefined };
          });
          return ok;
        },
      });
    const [ofAgent, ofPerson] = [reading("slow", [{} as never]), reading("quick", [])];
    const overrides = { connect: () => ({ node: "db1", read }) as Target };
    const { engine, close } = await openTestEngine([ofAgent, ofPerson], { location: await location(), overrides });
    onTestFinished(close);
    const started: string[] = [];
    const refusals: string[] = [];
    for (const agent of names(8).flatMap((one) => [one, one, one, one])) {
      await engine.start(ofAgent, demo, "alice", [], undefined, agent).then(
        ({ runId }) => started.push(runId),
        (error: unknown) => refusals.push(toFailure(error).message),
      );
    }
    expect(started).toHaveLength(placesOfAgents);
    expect(new Set(refusals)).toEqual(
      new Set(["All agents together have 16 commands in progress, which is the limit."]),
    );
    for (const runId of started) await eventOf(engine, runId, "step.started");
    await expect.poll(() => sessions.pending).toBe(agentSessionsPerNode);

    const { runId } = await engine.start(ofPerson, demo, "bob");
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done" });
    slow.resolve();
    for (const id of started) expect(await engine.finished(id, never)).toMatchObject({ state: "done" });
  });

  test("a person's change does not wait for the plan of a proposal, which then waits for its own turn", async () => {
    const [planning, planned, changing, changed] = [gate(), gate(), gate(), gate()];
    const order: string[] = [];
    const proposed = testPlaybook({
      name: "proposed",
      plan: async () => {
        planning.resolve();
        await planned.promise;
        return testPlan("reversible", "demo");
      },
      run: async () => {
        order.push("agent");
        return ok;
      },
    });
    const typed = testPlaybook({
      run: async () => {
        changing.resolve();
        await changed.promise;
        order.push("person");
        return ok;
      },
    });
    const { engine, close } = await openTestEngine([proposed, typed], { location: await location() });
    onTestFinished(close);
    const { runId } = await engine.start(proposed, demo, "alice", [], undefined, { name: "helper" });
    await planning.promise;
    await engine.start(typed, demo, "bob");
    await changing.promise;
    planned.resolve();
    const { approval } = await eventOf(engine, runId, "approval.requested");
    await engine.decide({
      approvalId: approval.id,
      hash: approval.hash,
      verdict: "approved",
      via: "console",
      actor: "alice",
    });
    await eventOf(engine, runId, "run.waiting");
    changed.resolve();
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done" });
    expect(order).toEqual(["person", "agent"]);
  });

  test("a proposal that is queued holds back no run of a person", async () => {
    const shop = held("shop");
    const deployShop = { ...shop.playbook, scope: () => ({ sites: ["shop"] }) };
    const deployBlog = { ...quick("blog"), scope: () => ({ sites: ["blog"] }) };
    const { engine, close } = await openTestEngine([deployShop, deployBlog, reboot], { location: await location() });
    onTestFinished(close);
    onTestFinished(() => shop.release());
    await engine.start(deployShop, demo, "alice");
    const proposal = await engine.start(reboot, demo, "alice", [], undefined, { name: "helper" });
    const { runId } = await engine.start(deployBlog, demo, "bob");
    expect(await engine.view(runId)).toMatchObject({ waits: null });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done" });
    shop.release();
    await eventOf(engine, proposal.runId, "approval.requested");
  });

  test("a person's command joins an agent's run only once that is approved", async () => {
    const change = held();
    const playbook = { ...change.playbook, plan: reboot.plan };
    const { engine, close } = await openTestEngine([playbook], { location: await location() });
    onTestFinished(close);
    onTestFinished(() => change.release());
    const propose = () => engine.start(playbook, demo, "alice", [], undefined, { name: "helper" });
    const { runId } = await propose();
    const { approval } = await eventOf(engine, runId, "approval.requested");
    expect(await propose()).toEqual({ runId, joined: true });
    const own = await engine.start(playbook, demo, "bob");
    expect(own.joined).toBe(false);
    await engine.cancel(own.runId, "bob");
    await engine.finished(own.runId, never);

    const { id: approvalId, hash } = approval;
    await engine.decide({ approvalId, hash, verdict: "approved", via: "console", actor: "alice" });
    await change.entered;
    expect(await engine.start(playbook, demo, "bob")).toEqual({ runId, joined: true });
  });

  test("an alert passes the proposals of agents in a channel that takes one message at a time", async () => {
    const chat = new FakeNotifier();
    const channel = new PQueue({ concurrency: 1, autoStart: false });
    const post = chat.post.bind(chat);
    let alertIsQueued = false;
    chat.post = (card, delivery) => {
      alertIsQueued ||= delivery.runId === null;
      return channel.add(() => post(card, delivery));
    };
    const playbook = testPlaybook({ plan: async () => testPlan("reversible", "demo"), run: async () => ok });
    const options = { location: await location(), notifiers: [chat], routesFor: routeTopics({ watch: ["fake:ops"] }) };
    const { engine, close } = await openTestEngine([playbook], options);
    onTestFinished(close);
    for (const agent of names(10)) {
      const { runId } = await engine.start(playbook, { cluster: agent.name }, "alice", ["fake:ops"], undefined, agent);
      await eventOf(engine, runId, "approval.requested");
    }
    await engine.notices.raise({
      topic: "watch",
      key: "db1",
      severity: "critical",
      cluster: "demo",
      title: "db1 is off",
      text: "",
    });
    await expect.poll(() => alertIsQueued).toBe(true);
    channel.start();
    await chat.waitUntil(() => chat.messages.length === 11);
    expect(chat.messages.findIndex(({ runId }) => runId === null)).toBeLessThan(2);
  });
});
