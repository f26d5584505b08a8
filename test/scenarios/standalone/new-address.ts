import { readFileSync } from "node:fs";
import { expect } from "vitest";
import { openTrialLab } from "#test/harness/lab/open-lab.ts";
import { host } from "#test/harness/lab/own-lab.ts";
import { openSmallLab } from "#test/harness/lab/small-lab.ts";
import { uplink } from "#packages/lab/src/network.ts";
import type { NodeAccess } from "#bot/bot.ts";
import type { Cloud } from "#core/cluster/cloud.ts";
import { retryAssertion } from "#test/harness/poll-until.ts";
import type { StandaloneScenario } from "../scenario.ts";
import { playParts } from "../shared/parts.ts";

const runbooks = readFileSync(new URL("../../../docs/troubleshooting/cluster-unreachable.md", import.meta.url), "utf8");
const [rule = ""] = /iptables -I INPUT -s 203\.0\.113\.9 .*/.exec(runbooks) ?? [];

async function play(): Promise<void> {
  let cloud: Cloud;
  const wrap =
    (access: NodeAccess): NodeAccess =>
    (...parts) => {
      cloud = parts[3];
      return access(...parts);
    };
  /** The last bytes of this computer's addresses in the lab. */
  const [usual, second, changed] = [2, 4, 5];
  const toAddress = (last: number) => `${lab.harness.lab.net}.254.${last}`;
  const allow = (...lasts: number[]) => lab.edit({ operators: lasts.map((last) => `${toAddress(last)}/32`) });
  const build = () => lab.harness.type("/cluster build demo");
  const listNotices = async () => JSON.stringify((await lab.harness.answer("/notices list demo")).data);

  async function route(last: number): Promise<void> {
    const { net } = lab.harness.lab;
    await host("ip", "route", "change", `${net}.0.0/16`, "via", uplink(net).router, "src", toAddress(last));
  }
  const moveTo = (last: number) => lab.restart(() => route(last));

  async function expectLockout(): Promise<void> {
    await retryAssertion(240, async () => expect(await listNotices()).toContain("no node of demo answers"), 2000);
  }

  async function expectAccess(): Promise<void> {
    expect(await lab.harness.status()).toBe("consistent");
    await retryAssertion(240, async () => expect(await listNotices()).not.toContain("no node of demo answers"), 2000);
  }

  const lab = await openSmallLab((options) => openTrialLab({ ...options, wrap, settings: { scanFrom: null } }));
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => {
    await route(usual);
    await lab.close();
  });

  await playParts({
    "through a second network": async () => {
      await allow(usual, second);
      await build();
      await moveTo(changed);
      await expectLockout();

      await route(second);
      await allow(changed, second);
      await build();
      await moveTo(changed);
      await expectAccess();
    },

    "at the console of each node, after the restart that a new root password takes": async () => {
      const { harness } = lab;
      await moveTo(usual);
      await expectLockout();

      const context = { signal: new AbortController().signal, report: () => undefined };
      await lab.restart(async () => {
        for (const name of ["admin1", "db2", "nfs2", "lb2", "web1", "web2", "db1", "nfs1", "lb1"]) {
          await cloud.shutdown(harness.node(name).linodeId, context);
          await cloud.boot(harness.node(name).linodeId, context);
          await retryAssertion(
            240,
            async () => expect(await harness.run(name, "systemctl is-active multi-user.target")).toBe("active\n"),
            2000,
          );
          await harness.run(name, rule.replace("203.0.113.9", toAddress(usual)));
        }
      });
      await allow(usual);
      await build();
      await expectAccess();
      expect(await harness.answer("/cluster plan demo")).toMatchObject({ data: { changes: 0 } });
    },
  });
}

export const newAddress: StandaloneScenario = {
  name: "new-address",
  happens: "the bot's address changes, and an operator follows the runbook",
  holds: "the bot reaches the nodes again",
  minutes: 12,
  needs: "lab",
  run: "on request",
  play,
};
