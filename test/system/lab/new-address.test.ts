// @module-tag full
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { openTrialLab, type TrialLab } from "../../harness/lab/open-lab.ts";
import { host } from "../../harness/lab/own-lab.ts";
import { openSmallLab } from "../../harness/lab/small-lab.ts";
import { findLabObstacle } from "../../../packages/lab/src/host-check.ts";
import { uplink } from "../../../packages/lab/src/network.ts";
import type { NodeAccess } from "../../../src/bot/bot.ts";
import type { Cloud } from "../../../src/core/cluster/cloud.ts";

const reason = await findLabObstacle();
if (reason !== null) console.log(`lab tests are skipped: ${reason}`);

const runbooks = readFileSync(new URL("../../../docs/runbooks.md", import.meta.url), "utf8");
const [rule = ""] = /iptables -I INPUT -s 203\.0\.113\.9 .*/.exec(runbooks) ?? [];
const patiently = { timeout: 240_000, interval: 2000 };

describe.skipIf(reason !== null)("a bot whose address has changed follows the runbook", () => {
  let lab: TrialLab;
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
    await expect.poll(listNotices, patiently).toContain("no node of demo answers");
  }

  async function expectAccess(): Promise<void> {
    expect(await lab.harness.status()).toBe("consistent");
    await expect.poll(listNotices, patiently).not.toContain("no node of demo answers");
  }

  beforeAll(async () => {
    lab = await openSmallLab((options) => openTrialLab({ ...options, wrap, settings: { scanFrom: null } }));
  });
  afterAll(async () => {
    await route(usual);
    await lab.close();
  });

  it("through a second network", async () => {
    await allow(usual, second);
    await build();
    await moveTo(changed);
    await expectLockout();

    await route(second);
    await allow(changed, second);
    await build();
    await moveTo(changed);
    await expectAccess();
  });

  it("at the console of each node, after the restart that a new root password takes", async () => {
    const { harness } = lab;
    await moveTo(usual);
    await expectLockout();

    const context = { signal: new AbortController().signal, report: () => undefined };
    await lab.restart(async () => {
      for (const name of ["admin1", "db2", "nfs2", "lb2", "web1", "web2", "db1", "nfs1", "lb1"]) {
        await cloud.shutdown(harness.node(name).linodeId, context);
        await cloud.boot(harness.node(name).linodeId, context);
        await expect.poll(() => harness.run(name, "systemctl is-active multi-user.target"), patiently).toBe("active\n");
        await harness.run(name, rule.replace("203.0.113.9", toAddress(usual)));
      }
    });
    await allow(usual);
    await build();
    await expectAccess();
    expect(await harness.answer("/cluster plan demo")).toMatchObject({ data: { changes: 0 } });
  });
});
