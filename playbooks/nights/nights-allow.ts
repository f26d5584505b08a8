import { loadCluster, adminOf, loadBlueprint } from "../steps/load-cluster.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { playbook } from "#core/run/playbook.ts";
import { permitDays, hashLimits, nightPermit, nightSkip } from "#features/nights/records.ts";
import { dayMs } from "#core/util/time-units.ts";
import { OpsError } from "#core/util/errors.ts";
import { compose, Text } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import type { Blueprint } from "#core/cluster/blueprint.ts";

/**
 * Rows of the plan, by subject: what holds without a permit, and what holds with one.
 * @throws OpsError `no_nights`
 */
function describeLimits({ name, nights, nodes }: Blueprint): Record<string, readonly [have: string, want: string]> {
  if (nights === undefined) {
    const hint =
      "Add `nights: { hours: { timezone: Europe/Berlin } }` to the cluster, with your own time zone, and reload Nonet.";
    throw new OpsError({ code: "no_nights", message: `${name} has no “nights” section in nonet.yaml.`, hint });
  }

  const { hours, may, monthlyUsd, updatesOn = "saturday" } = nights;
  return {
    "acts alone": ["never", `from ${hours.from} to ${hours.to} (${hours.timezone}), for ${permitDays} days`],
    calls: ["after 15 minutes", "in the morning, if a node is off but the site is still served"],
    ...(may.includes("rejoin") && { boots: ["nothing", "a node that has been off for 15 minutes, once a day"] }),
    ...(may.includes("scale") && {
      adds: ["nothing", `web servers up to ${nodes.web.max}, and up to $${monthlyUsd} a month for the cluster`],
    }),
    ...(may.includes("updates") && {
      installs: [
        "nothing",
        `pending updates in the night after each ${updatesOn}, with the restarts and failovers that they need`,
      ],
    }),
    starts: ["no runs", "at most two a night, an hour apart, each announced ten minutes before"],
  };
}

/** Lets Nonet act unattended within the limits in nonet.yaml. It needs the same approval as an outage. */
export const nightsAllow = playbook({
  name: "nights allow",
  summary: "Allow Nonet to boot nodes unattended at night, within the limits in nonet.yaml",
  access: "operator",
  input: clusterInput,
  risk: "outage",
  isApart: true,
  async plan(context, { cluster: name }) {
    const cluster = await loadCluster(context.services, name);
    const limits = describeLimits(cluster.blueprint);

    // Fail now if the token cannot read these: Nonet could never prove a task safe, and people would rely on it.
    const { cloud } = context.services;
    await Promise.all([cloud.maintenance(context), cloud.listJobsSinceBoot(adminOf(cluster).linodeId, context)]);

    const changes = Object.entries(limits).map(([field, [have, want]]) => ({ field, have, want }));
    return {
      summary:
        `Allows unattended recovery of ${name} at night. ` +
        `Standby nodes still take over automatically, without the bot. While unattended, the bot never ${cluster.blueprint.nights?.may.includes("updates") ? "" : "fails over, "}cuts power, deletes or approves anything. ` +
        "If an action fails, Nonet stops unattended recovery on all clusters and pages the on-call person.",
      impact:
        "None now. At night, Nonet acts without asking, within the limits below. A fault that visitors do not notice may wait until morning.",
      changes: [{ node: "Nonet", operation: "nights", key: name, changes }],
      fingerprint: hashLimits(cluster.blueprint),
    };
  },
  async run(run, { cluster: name }) {
    const { snapshots, clock } = run.services;
    const step = { name: "allow", title: "Save the permission", value: Text };
    const until = await run.step(step, async (context) => {
      const at = clock.now();
      const limits = hashLimits(await loadBlueprint(context, name));
      await nightPermit.write(snapshots, name, { at, by: run.actor, runId: run.id, limits });
      await nightSkip.write(snapshots, name, null);

      const expiry = asDateTime(at + permitDays * dayMs);
      return {
        sentence: compose`The permission expires on ${expiry}, or when the limits change.`,
        value: expiry,
        changed: 1,
      };
    });
    return { ok: true, verdict: compose`Unattended recovery of ${name} at night is allowed until ${until}` };
  },
});
