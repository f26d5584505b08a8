import { commands } from "../../../src/config/registry/registry.ts";
import { openJudge } from "../../harness/lab/in-use/judge/judge.ts";
import { listStartedPlaybooks } from "../../harness/lab/in-use/judge/plans.ts";
import type { Scenario } from "../release-check/row.ts";

/** Rows of the release check that the judge watches, with the commands that each has to give. No case repeats them. */
export const judgedRows: Readonly<Record<string, readonly string[]>> = {
  "stray-rule": ["repair firewall"],
  "db-planned-move": ["failover db"],
  "lb-planned-move": ["failover lb"],
  "db-keyless": ["repair tables"],
  "drain-web": ["node drain", "node reboot", "node rejoin"],
  port: ["firewall open", "firewall close"],
  restarts: ["service restart"],
  sessions: ["db kill"],
  disks: ["repair disk"],
  "edited-settings": ["cluster build"],
  "grow-db": ["cluster scale"],
  "replace-web": ["node replace"],
  packages: ["cluster upgrade"],
  rekey: ["cluster rekey"],
  "drill-planned": ["cluster drill"],
  "backup-test": ["backup test"],
  "cluster-restore": ["cluster destroy", "cluster restore"],
  "region-cut": ["failover region", "cluster export-retired", "cluster delete-retired"],
  "region-back": ["failover region"],
  "nfs-planned-move": ["failover nfs"],
};

/** Plays a scenario under the judge, which learns from the store what was approved meanwhile. */
export const underJudge =
  (play: Scenario, expected: readonly string[]): Scenario =>
  async (lab) => {
    await using judge = await openJudge(lab);
    const begunAt = Date.now();
    const outcome = await play(lab);
    const { problems } = await judge.judge();
    const started = listStartedPlaybooks(lab, begunAt);
    const given = commands.filter(({ playbook }) => started.includes(playbook?.name ?? "")).map(({ name }) => name);
    const judged = [
      ...problems,
      ...expected.filter((name) => !given.includes(name)).map((name) => `/${name} was not given`),
    ];
    return { ...outcome, ok: outcome.ok && judged.length === 0, judged };
  };
