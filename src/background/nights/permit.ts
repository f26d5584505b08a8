import { nightPermit, permitCheck, readPermit, type NightPermit, type PermitCheck } from "#features/nights/records.ts";
import type { Blueprint } from "#core/cluster/blueprint.ts";
import type { NightDependencies } from "./dependencies.ts";

const endNoticeKey = (cluster: string): string => `nights ended:${cluster}`;

/**
 * Records who approved a new permit. Ends a permit for good when its limits have changed or its approvers have lost
 * their permission, and tells people, who would otherwise rely on it.
 */
export async function checkPermit(dependencies: NightDependencies, blueprint: Blueprint): Promise<void> {
  const { snapshots } = dependencies.services;
  const { name: cluster } = blueprint;
  const permit = await nightPermit.read(snapshots, cluster);
  if (permit === null) return;

  const stored = await permitCheck.read(snapshots, cluster);
  const check = stored?.runId === permit.runId ? stored : await recordApprovers(dependencies, cluster, permit);
  if (check.ended !== null) return;

  const ended = await findReasonToEnd(dependencies, blueprint, permit, check);
  if (ended === null) return;

  await permitCheck.write(snapshots, cluster, { ...check, ended });
  await dependencies.engine.notices.raise({
    topic: "watch",
    key: endNoticeKey(cluster),
    severity: blueprint.nights === undefined ? "info" : "warning",
    cluster,
    title: `${cluster}: Nonet no longer starts unattended runs at night`,
    text: `The reason: ${ended}. From now on, Nonet pages people if a node stays off for 15 minutes.`,
    next: [{ command: `/nights allow ${cluster}`, label: "Allow it again" }],
  });
}

/** Stores who approved a new permit, and resolves the notices about the previous one. */
async function recordApprovers(
  { services, engine }: NightDependencies,
  cluster: string,
  { runId }: NightPermit,
): Promise<PermitCheck> {
  const approval = (await engine.view(runId))?.approval;
  const approvers = new Set(approval?.votes?.map(({ actor }) => actor));
  if (approval?.by) approvers.add(approval.by);

  const check = { runId, agreed: [...approvers], plan: approval?.hash ?? "", ended: null };
  await permitCheck.write(services.snapshots, cluster, check);
  await engine.notices.resolve(endNoticeKey(cluster));
  await engine.notices.resolve(`nights failed:${cluster}`);
  return check;
}

async function findReasonToEnd(
  dependencies: NightDependencies,
  blueprint: Blueprint,
  permit: NightPermit,
  check: PermitCheck,
): Promise<string | null> {
  const { snapshots, clock } = dependencies.services;
  const unauthorized = findUnauthorizedPerson(dependencies, blueprint.name, permit.by, check.agreed);
  const state = await readPermit(snapshots, blueprint, clock.now());

  if (!state.isValid) return state.why;
  if (unauthorized !== undefined) return `${unauthorized}, who allowed unattended runs, no longer has permission`;
  return null;
}

/** The requester or an approver of a permit who could not give it today. */
function findUnauthorizedPerson(
  { engine, rules }: NightDependencies,
  cluster: string,
  requester: string,
  approvers: readonly string[],
): string | undefined {
  const playbook = engine.getBuiltInName("nights allow");
  const run = { playbook, cluster, input: { cluster }, risk: "outage", actor: requester } as const;
  if (!rules.mayRequest(run)) return requester;
  return approvers.find((person) => !rules.mayApprove(person, run));
}
