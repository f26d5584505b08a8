import { z } from "zod";
import { listDrained } from "#cluster/health/drained-nodes.ts";
import { rootKeysStage } from "#cluster/machine/desired/base.ts";
import { parseRootKey } from "#cluster/machine/ops/facts/root-keys.ts";
import { nodesWith, pairRoles, type Cluster, type Node, type Role } from "#core/cluster/cluster.ts";
import { unit } from "#cluster/machine/ops/systemd.ts";
import { asProcedure, type Stage } from "#core/cluster/converge.ts";
import { procedureItem, type DesiredItem } from "#core/cluster/operation.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { loadAppliedCluster, loadBlueprint, loadCurrentStates } from "#playbooks/steps/load-cluster.ts";
import type { Rollout } from "#playbooks/steps/rollout/assess-rollout.ts";
import { changeInTurn } from "#playbooks/steps/rollout/change-in-turn.ts";
import { planRollout } from "#playbooks/steps/rollout/plan-rollout.ts";
import { listServingNodes } from "#playbooks/steps/rollout/roll-out.ts";
import type { Loss } from "#core/run/loss.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import { nodeStep, runInSequence, type PlanContext, type Run } from "#core/run/playbook.ts";
import { exchangePhases, type Services } from "#core/run/services.ts";
import type { Certificate } from "#core/cluster/certificate.ts";
import type { ClusterSecrets } from "#core/cluster/secrets.ts";
import { isFine, summarizeFindings } from "#cluster/observation/finding.ts";
import { findProblems } from "#cluster/health/observe-cluster.ts";
import type { Phase } from "#roles/desired-state.ts";
import { loginStages, phasesThatDiffer } from "#roles/exchange.ts";
import { connectionStage, replicationStages } from "#cluster/storage/desired/replicated-disk.ts";
import { rotateBackupKeys } from "#playbooks/backups/steps/rotate-backup-keys.ts";
import { bringUpToDate, keepState, plannedRestore } from "#playbooks/steps/maintenance/end-drain.ts";
import type { Measure } from "#playbooks/steps/measure-outage.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { hasSftp } from "#features/hosting/sites/desired/sftp.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { fetchPages } from "#playbooks/steps/status-page.ts";
import { waitForCheck } from "#playbooks/steps/wait-until-true.ts";
import { docsPath } from "#core/command/command-line.ts";
import { withStepSuffix } from "#playbooks/steps/steps-of-node.ts";

/** `renewed` is `replaced`, with a new `SITE_SECRET`. */
const LastExchange = z.enum([...exchangePhases, "renewed"]);

/** Rotates what Nonet has generated for a cluster; `SITE_SECRET` only after a break-in. The run ends with `verifyRotation`. */
export async function rotateSecrets(
  run: Run,
  cluster: Cluster,
  isCompromised: boolean,
  measure?: Measure,
): Promise<void> {
  // A node that missed the rotation would keep the old keys, and lock Nonet out.
  const drained = listDrained(cluster);
  for (const node of drained) await bringUpToDate(withStepSuffix(run, ` to rotate ${node.name}`), cluster, node);
  const exchange = () => exchangeSecrets(run, cluster, isCompromised);
  await (measure?.(undefined, exchange) ?? exchange());
  await rotateBackupKeys(run, cluster);
  for (const node of drained) await keepState(run, cluster, node);
}

/** The cluster of the last build, without the keys that have left `rootKeys` since: a rotation must not write them again. */
export async function loadClusterToRotate(services: Services, name: string): Promise<Cluster> {
  const cluster = await loadAppliedCluster(services, name);
  const wanted = ((await loadBlueprint({ services }, name)).rootKeys ?? []).map((line) => parseRootKey(line)?.key);
  const kept = cluster.blueprint.rootKeys?.filter((line) => wanted.includes(parseRootKey(line)?.key));
  return { ...cluster, blueprint: { ...cluster.blueprint, ...(kept && { rootKeys: kept }) } };
}

/**
 * Makes all generated secrets of a cluster anew while it serves: what is asked accepts both values before anybody uses the new
 * one, and only the new one once all do. How far it is, is stored, so an exchange that failed is finished by the next one.
 */
async function exchangeSecrets(run: Run, cluster: Cluster, isCompromised: boolean): Promise<void> {
  const { exchange } = run.services.vault;
  const { name } = cluster.blueprint;
  const step = { name: "last exchange", title: "Check for an unfinished rotation", value: LastExchange };
  const phase = await run.step(step, async () => {
    const value = await exchange.phase(name);
    const sentence =
      value === "replaced" ? "The last rotation is unfinished; finishing it first." : "No rotation is unfinished.";
    const isRenewed = value === "replaced" && (await exchange.renewsSiteSecrets(name));
    return { sentence, value: isRenewed ? ("renewed" as const) : value };
  });
  if (phase === "replaced" || phase === "renewed") await finishExchange(run, cluster, "last ");
  await run.step({ name: "prepare secrets", title: "Generate new secrets" }, async () => {
    await run.services.clusters.markApplied(cluster.blueprint);
    // A second new SITE_SECRET would push out the former one, which sites still need.
    await exchange.prepare(name, isCompromised && phase !== "renewed");
    return { sentence: "Stored the new secrets; no node uses them yet.", changed: 1 };
  });
  await applyInTurns(run, cluster, [...pairRoles, "admin"], {
    name: "accept",
    title: "Accept old and new secrets",
    others: (now) => ({ ...now, alsoValid: undefined }),
  });
  await run.step({ name: "replace secrets", title: "Activate the new secrets" }, async () => {
    await exchange.replace(name);
    return { sentence: "The new secrets are current; the old ones stay valid until no node needs them.", changed: 1 };
  });
  await finishExchange(run, cluster, "");
}

/** For a machine that is about to be installed again. */
export function renewHostKey(run: Run, cluster: Cluster, node: Node): Promise<void> {
  return run.step(nodeStep(node, "host key", "Generate a new host key"), async () => {
    await run.services.vault.exchange.renewHostKey(cluster.blueprint.name, node.name);
    return { sentence: "Generated a host key for the new machine; the old key is no longer accepted.", changed: 1 };
  });
}

/** Brings the current secrets to all nodes, and ends the validity of the previous ones. */
async function finishExchange(run: Run, cluster: Cluster, which: string): Promise<void> {
  const { vault, clock } = run.services;
  const { name } = cluster.blueprint;
  // Whoever got in must not read the new secrets as they arrive.
  await runInSequence(cluster.nodes, (node) => changeLogin(run, cluster, node, which));
  await useSecrets(run, cluster, which);
  await waitForCheck(
    run,
    { name: `${which}check`, title: "Verify the cluster with the new secrets" },
    async (context) => {
      // PHP looks for changed files every two seconds (opcache.revalidate_freq).
      await clock.sleep(2000, context.signal);
      const findings = await findProblems(context, await loadCurrentStates(context, cluster));
      if (!isFine(findings)) return { ok: false, sentence: `${summarizeFindings(findings)}.` };
      return fetchPages(context, cluster);
    },
    (sentence) => ({
      code: "not_whole",
      message: `The cluster does not work with its new secrets. ${sentence}`,
      state: "The old secrets are still valid.",
      hint: `See /inspect all ${name}. Then run /cluster rekey ${name} again; it finishes this rotation first.`,
    }),
  );
  await run.step({ name: `${which}forget`, title: "Delete the old secrets" }, async () => {
    await vault.exchange.finish(name);
    return { sentence: "Deleted the old secrets from the store.", changed: 1 };
  });
  await applyInTurns(run, cluster, [...pairRoles, "admin"], {
    name: `${which}refuse`,
    title: "Revoke the old secrets",
    // Whatever the previous ones were: they are forgotten.
    others: (now) => ({ ...now, alsoValid: { ...now, authority: otherThan(now.authority) } }),
  });
}

async function useSecrets(run: Run, cluster: Cluster, which: string): Promise<void> {
  const others = (now: ClusterSecrets): ClusterSecrets => ({ ...now, ...now.alsoValid, alsoValid: now });
  const pairs = pairRoles.map((role) => nodesWith(cluster, role));
  // Corosync reads its key on both nodes of a pair at once.
  const keys: Part = { name: `${which}keys`, title: "Write the new cluster key", phase: "base", others };
  await run.parallel(pairs.flat(), async (node) =>
    convergeStep(run, cluster, node, nodeStep(node, keys.name, keys.title), await listStages(run, cluster, node, keys)),
  );
  await exchangeDiskSecret(run, cluster, which);
  const rest: Part = { name: `${which}use`, title: "Use the new secrets", others };
  await applyInTurns(run, cluster, ["web", "admin", ...pairRoles], rest);
}

/** Both sides at once: a connection that breaks while their secrets differ is given up by one of them, and then made again. */
async function exchangeDiskSecret(run: Run, cluster: Cluster, which: string): Promise<void> {
  const secrets = await run.services.vault.secrets(cluster.blueprint.name);
  const onBoth = (name: string, title: string, stages: readonly Stage[]) =>
    run.parallel(nodesWith(cluster, "nfs"), (node) =>
      convergeStep(run, cluster, node, nodeStep(node, `${which}${name}`, title), asProcedure(stages)),
    );
  await onBoth("disk", "Rotate the DRBD secret", replicationStages(cluster, secrets));
  await onBoth("connection", "Check the DRBD connection", [connectionStage]);
}

async function changeLogin(run: Run, cluster: Cluster, node: Node, which: string): Promise<void> {
  const { vault } = run.services;
  const { name } = cluster.blueprint;
  const [host, bot] = await Promise.all([vault.hostKey(name, node.name), vault.botKey(name)]);
  const step = nodeStep(node, `${which}ssh`, "Rotate the SSH keys");
  await convergeStep(run, cluster, node, step, asProcedure(loginStages(cluster, node, host, bot.publicKey)));
}

/** What to bring to a node: all that differs between the secrets of now and others. */
interface Part {
  readonly name: string;
  readonly title: string;
  /** Limits it to one phase. */
  readonly phase?: Phase["name"];
  readonly others: (now: ClusterSecrets) => ClusterSecrets;
}

const otherThan = (authority: Certificate): Certificate => ({
  ...authority,
  certificate: "another",
  fingerprint: "0".repeat(64),
});

/** One node after the other, as every other change. @throws OpsError `not_whole` where a service cannot restart */
async function applyInTurns(run: Run, cluster: Cluster, roles: readonly Role[], part: Part): Promise<void> {
  const { name, title } = part;
  for (const role of roles) {
    const serving = await listServingNodes(run, cluster, role, name);
    await runInSequence(
      [...nodesWith(cluster, role).filter((node) => !serving.includes(node)), ...serving],
      async (node) => {
        const stages = await listStages(run, cluster, node, part);
        const { left = [] } = await changeInTurn(run, cluster, node, { name, title, stages });
        if (left.length === 0) return;
        throw new OpsError({
          code: "not_whole",
          node: node.name,
          message: `${joinWithAnd(left)} could not switch to the new secrets, because a pair is missing a node or the plan did not include this change.`,
          hint: `See /inspect all ${cluster.blueprint.name}. Then run /cluster rekey ${cluster.blueprint.name} again.`,
        });
      },
    );
  }
}

/** The plan says in its own words which secrets a node gets, but names each restart. */
async function listStages(run: Run, cluster: Cluster, node: Node, part: Part): Promise<Stage[]> {
  const now = await run.services.vault.secrets(cluster.blueprint.name);
  const phases = phasesThatDiffer(cluster, node, now, part.others(now));
  const different = phases.flatMap(({ name, stages }) =>
    part.phase === undefined || part.phase === name ? stages : [],
  );
  const allowSecret = (item: DesiredItem): DesiredItem => (item.operation === unit ? item : procedureItem(item));
  return different.map((stage) => ({ ...stage, items: stage.items.map(allowSecret) }));
}

/** What is made anew on a node, beside its keys of SSH: few words, so that a card shows all nodes. */
const secretsOf: Readonly<Record<Role, string>> = {
  lb: ", Corosync, Pacemaker, certificates",
  web: ", database password",
  db: ", database passwords, Corosync, Pacemaker, certificate",
  nfs: ", DRBD, Corosync, Pacemaker, certificate",
  admin: ", certificate",
};

/** The secrets of each node, and the services that read them again. */
export async function planExchange(context: PlanContext, cluster: Cluster): Promise<Rollout> {
  const { vault } = context.services;
  const now = await vault.secrets(cluster.blueprint.name);
  const next = { ...now, ...(await vault.exchange.sample(cluster.blueprint.name)) };
  const stagesOf = (_cluster: Cluster, node: Node) =>
    phasesThatDiffer(cluster, node, next, now).flatMap(({ stages }) => stages);
  const rollout = await planRollout(context, { cluster, nodes: cluster.nodes, stagesOf, unread: "skip" });
  const secrets = cluster.nodes.map(({ name: node, role }): PlannedChange => {
    const backups = now.backup !== undefined && (role === "db" || role === "nfs") ? ", backup keys" : "";
    const field = `SSH keys${secretsOf[role]}${backups}`;
    return { node, operation: "exchange", key: "secrets", changes: [{ field, have: "old", want: "new" }] };
  });
  const keys = await planRollout(context, {
    cluster,
    nodes: cluster.nodes,
    stagesOf: () => [rootKeysStage(cluster)],
    unread: "skip",
  });
  const restores = listDrained(cluster).map((node) => plannedRestore(node, "drained"));
  // The files of the sample are not those of the run.
  const services = rollout.changes.filter(({ operation }) => [unit.name, "drain", "placement"].includes(operation));
  return { ...rollout, changes: [...keys.changes, ...secrets, ...services, ...restores] };
}

/** Who can get in after an exchange of secrets, and what it leaves as it is. */
export const describeRekey = (cluster: Cluster): string =>
  joinSentences(
    `Only Nonet's new key${(cluster.blueprint.rootKeys ?? []).length === 0 ? "" : " and those in “rootKeys”"} can log in as root afterwards.`,
    ...listDrained(cluster).map(
      ({ name }) =>
        `${name} stays drained, but is started, and gets the configuration of the last build and the new secrets.`,
    ),
    hasSftp(cluster) && "SFTP clients will warn of a new host key, which /site status shows.",
  );

/** The keys that sites lose by a rotation, and the sentences of its plan about them. */
export async function planSiteKeys({ services }: PlanContext, cluster: Cluster, isCompromised: boolean) {
  const { name, sites } = cluster.blueprint;
  const isRenewed = isCompromised || (await services.vault.exchange.renewsSiteSecrets(name));
  const hasPrevious = isCompromised && (await services.vault.secrets(name)).previousSiteSecretKey !== undefined;
  const losses = sites.flatMap(({ name: site, source }) =>
    [
      ...(isRenewed ? ["SITE_SECRET"] : []),
      ...(hasPrevious ? ["SITE_SECRET_PREVIOUS"] : []),
      ...(source === undefined ? [] : ["deploy key", "webhook secret"]),
    ].map((key): Loss => ({ kind: "key", site, name: key })),
  );
  const renewal =
    "Each site gets a new SITE_SECRET, which signs its visitors out. The old value is kept in SITE_SECRET_PREVIOUS, so that the site can still decrypt its data.";
  return {
    losses,
    note: isRenewed && sites.length > 0 ? renewal : "",
    unrotated: describeUnrotated(cluster, isRenewed),
  };
}

const describeUnrotated = (cluster: Cluster, isRenewed: boolean): string =>
  `Not rotated: tokens for Linode and chats, ${cluster.blueprint.mail ? "the mail relay's password, " : ""}settings of sites, ${isRenewed ? "" : "SITE_SECRET, "}Laravel's APP_KEY, and people's one-time codes (see ${docsPath("reference/security.md")}).`;
