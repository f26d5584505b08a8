// @module-tag full
// Needs only Node, but starts so many bots that it takes 20 s of processor time.
import { afterAll, beforeAll, expect, test } from "vitest";
import { build } from "../../../playbooks/cluster/cluster-build.ts";
import type { Playbook } from "../../../src/core/run/playbook.ts";
import { never, openTestEngine, type Input } from "../../harness/engine.ts";
import { onBothStores } from "../../harness/store/stores.ts";
import { buildOnce, collectBuild, withSite, type BuildRecord } from "./build.ts";
import { statesOfNodes } from "./assertions.ts";
import { prepareStores, type PreparedStores } from "./prepared-stores.ts";

/** The playbooks after an upgrade. */
const upgrades = {
  "another version of its playbook": [{ ...build, version: build.version + 1 }],
  "no playbook of its name": [],
} as unknown as Record<string, readonly Playbook<Input>[]>;

onBothStores(({ kind }) => {
  let stores: PreparedStores;
  let undisturbed: BuildRecord;

  beforeAll(async () => {
    stores = await prepareStores(kind);
    undisturbed = await buildOnce(await stores.next());
  }, 120_000);
  afterAll(() => stores.remove());

  test.each(Object.entries(upgrades))("a build interrupted by an upgrade to %s is safe", async (_, playbooks) => {
    await withSite(await stores.next(), async (site) => {
      await site.start({ end: { moment: "role db1, change 1", signal: "SIGKILL" } }).gone;
      const before = { states: site.simulated.states(), account: await site.simulated.account() };

      const { engine, close } = await openTestEngine(playbooks, { location: site.location });
      const [left] = await engine.unfinished();
      const view = await engine.finished(left?.id ?? "", never);
      await close();
      expect(view).toMatchObject({
        state: "failed",
        failure: {
          code: "playbook_changed",
          message: `This run was started by another version of Nonet, whose playbook build had version ${build.version}.`,
          state: expect.stringMatching(
            // Parallel steps end in any order.
            /^\d+ changes were made \(“Create \w+”, .* and \d+ more steps\); “.* (?:was|were) interrupted and may be incomplete\.$/,
          ),
          hint: "Run the command again: it continues from the current state.",
        },
      });
      expect({ states: site.simulated.states(), account: await site.simulated.account() }).toEqual(before);

      const done = await collectBuild(site, site.start());
      expect(done.ending.runId).not.toBe(view.id);
      expect(done.ending.result.ok).toBe(true);
      expect(statesOfNodes(done)).toEqual(statesOfNodes(undisturbed));
    });
  });
});
