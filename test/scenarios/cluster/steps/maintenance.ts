import { setTimeout } from "node:timers/promises";
import { inventoryOf } from "#test/harness/lab/demo.ts";
import type { LabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { runOf } from "#test/harness/lab/killed-bot.ts";
import { submit } from "#chat/console/client.ts";
import { machineOwner } from "#config/state-dir.ts";
import type { PlainCard } from "#core/cards/card.ts";
import { createOperator, happens, underLoad, type Operator } from "./under-load.ts";

const isRunning = ({ says }: Operator) => says("/runs list demo", '"state":"running"');

/**
 * The server leaves after ten minutes of low load. On two shared cores, the usual visitors and writers can make a web server wait too
 * long for that, so few come until the removal begins. Without any, the slow pages of an earlier fault would count for too much.
 */
export async function bookWebServer(lab: LabInUse) {
  const comes = await underLoad(async ({ succeeds, serves }) => ({
    booked: await succeeds("/cluster scale demo web 3 for 3m"),
    "it serves": await happens(30, () => serves("web3")),
  }))(lab);
  if (!comes.ok) return comes;

  await lab.countVisits(2);
  const hasBegun = await happens(1500, () => setTimeout(3000).then(() => isRunning(createOperator(lab))));
  return underLoad(async (operator) => ({
    "the removal begins by itself": hasBegun,
    "it leaves": await happens(300, () => !("web3" in inventoryOf(lab.demoDir).nodes)),
    "that run ends": await happens(120, async () => !(await isRunning(operator))),
  }))(lab);
}

export const resizeDatabases = underLoad(async ({ harness, succeeds }) => {
  const readPool = async () => Number(await harness.sql("SELECT @@innodb_buffer_pool_size"));
  const before = await readPool();
  return {
    resized: await succeeds("/cluster scale demo db g6-standard-2"),
    "MariaDB uses the memory": (await readPool()) > before,
  };
});

export const replaceWebServer = underLoad(async ({ run, succeeds, serves }) => {
  await run("web2", "touch /root/by-hand");
  return {
    replaced: await succeeds("/node replace demo web2"),
    "it is new": !(await run("web2", "ls /root")).includes("by-hand"),
    "it serves": await happens(30, () => serves("web2")),
  };
});

export const installUpdates = underLoad(async ({ harness, run, succeeds }) => {
  const nodes = ["db1", "db2", "web2"];
  const readVersions = () => Promise.all(nodes.map((node) => run(node, "dpkg-query --show tree")));
  for (const node of nodes) await harness.inject(`${node}:outdated`);
  const before = await readVersions();
  return {
    upgraded: await succeeds("/cluster upgrade demo"),
    "each has the new version": (await readVersions()).every((version) => !before.includes(version)),
  };
});

/** The bot is ended as soon as it shows a step that it has not shown before. */
export const failOverWithKills = underLoad(async ({ lab, harness }) => {
  const before = await harness.active("db");
  const steps = new Set<string>();
  let run: string | null = null;
  for (;;) {
    let restart = undefined as Promise<void> | undefined;
    const card = ({ checklist, facts }: PlainCard): void => {
      const step = checklist.find(({ state, title }) => state === "running" && !steps.has(title));
      run ??= runOf(facts);
      if (step === undefined || run === null || restart !== undefined) return;
      steps.add(step.title);
      restart = lab.restart();
    };
    const ask = ({ question }: PlainCard) => Promise.resolve(question?.approveWith ?? null);
    const command = steps.size === 0 ? "/failover db demo" : `/runs show ${String(run)}`;
    const ended = await submit(harness.socket, command, machineOwner, { card, ask }).catch(() => undefined);
    if (restart === undefined) {
      const hasMoved = (await harness.active("db")).name !== before.name;
      return { "it was killed": steps.size > 2, "the run ends well": ended?.result.ok === true, moved: hasMoved };
    }
    await restart;
  }
});
