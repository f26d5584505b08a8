import { expect, it, vi } from "vitest";
import { z } from "zod";
import { command, respond, type CommandContext } from "../../src/core/command/command.ts";
import { desiredItem } from "../../src/core/cluster/operation.ts";
import type { Run, StepContext } from "../../src/core/run/playbook.ts";
import type { Target } from "../../src/core/cluster/target.ts";
import { absent } from "../../src/cluster/machine/ops/paths.ts";
import * as nonet from "../../src/nonet.ts";
import { commandFor } from "../../src/deprecated.ts";
import { acceptOldCommandMembers, acceptOldMembers, converge, playbook } from "../../src/deprecated-members.ts";

const restart = playbook({
  name: "restart",
  version: 1,
  input: z.object({ name: z.string() }),
  risk: "reversible",
  cluster: ({ name }) => name,
  run: () => Promise.resolve({ ok: true, verdict: "restarted" }),
});
const text = { name: "web restart", summary: "Restart PHP", access: "operator" } as const;

it("exports all that extensions could import before", () => {
  expect(nonet).toMatchObject({ acceptOldMembers, acceptOldCommandMembers, commandFor, converge, playbook });
});

it("finds reserved names in a blueprint without sites", () => {
  const { site } = nonet.Blueprint.parse({ name: "prod", operators: ["198.51.100.7/32"] });
  const found = nonet.findReservedNames({ site: { ...site, database: { ...site.database, user: "root" } } });
  expect(found).toMatchObject([{ key: "user", value: "root" }]);
});

it("declares a command by commandFor as by command", () => {
  expect(commandFor(restart, text)).toEqual(command({ ...text, playbook: restart }));
});

it("lets an extension's command run another command, also one that only starts a playbook", async () => {
  const started: unknown[] = [];
  const context = {
    commands: [command({ ...text, playbook: restart })],
    start: async (...run: unknown[]) => {
      started.push(run);
      return { kind: "run", runId: "1f6f2f0c" };
    },
  } as unknown as CommandContext;
  const caller = command({
    ...{ name: "deploy", summary: "", access: "operator", input: z.object({}) },
    run: async ({ commands: [first] }) =>
      first?.run?.(context, { name: "prod" }) ?? respond({ ok: false, verdict: "it cannot run" }),
  });
  expect(await acceptOldCommandMembers(caller).run?.(context, {})).toEqual({ kind: "run", runId: "1f6f2f0c" });
  expect(started).toEqual([[restart, { name: "prod" }]]);
});

it("gives an extension's playbook the members of its context under their old names, too", async () => {
  const calls: unknown[] = [];
  const target = { ping: () => calls.push("ping") };
  const services = { connect: (cluster: string) => (calls.push(cluster), target) };
  const node = { name: "web1" } as Parameters<Run["services"]["connect"]>[1];
  const { signal: shutdownSignal } = new AbortController();
  const report = (sentence: string) => void calls.push(sentence);
  const run = {
    services,
    step: async (_name: unknown, work: (context: StepContext) => Promise<unknown>) =>
      work({ signal: shutdownSignal, shutdownSignal, report }),
  } as unknown as Run;
  const old = playbook({
    ...restart,
    async run(given) {
      const { services } = given;
      await services.fleet("prod", node).pulse({ signal: shutdownSignal });
      await services.connect("demo", node).ping({ signal: shutdownSignal });
      await given.step({ name: "look", title: "Look" }, async ({ say, steady }) => {
        say(`aborted: ${steady.aborted}`);
        return { sentence: "" };
      });
      return { ok: "fleet" in services && !("lock" in services), verdict: Object.prototype.toString.call(services) };
    },
  });
  expect(await acceptOldMembers(old).run(run, { name: "web1" })).toEqual({ ok: true, verdict: "[object Object]" });
  expect(calls).toEqual(["prod", "ping", "demo", "ping", "aborted: false"]);
});

it("takes the options of a change by their old names, too", async () => {
  const { signal } = new AbortController();
  const { signal: steady } = new AbortController();
  const apply = vi.fn(() => Promise.resolve());
  const check = vi
    .fn()
    .mockResolvedValueOnce([undefined])
    .mockResolvedValue([{ path: "/etc/note", absent: true }]);
  const target = { node: "web1", apply, check } as unknown as Target;
  const items = [desiredItem(absent, { path: "/etc/note", absent: true })];
  await converge(target, [{ name: "note", items }], { signal, steady, deadlineMs: 5 });
  expect(apply).toHaveBeenCalledWith(expect.anything(), expect.objectContaining({ signal: steady, deadlineMs: 5 }));
});
