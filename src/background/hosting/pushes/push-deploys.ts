import { sitePush } from "#playbooks/sites/site-push.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { sitePushSecret } from "#core/cluster/secrets.ts";
import type { Services } from "#core/run/services.ts";
import type { Engine } from "#engine/engine.ts";
import type { Routes } from "#telemetry/http.ts";
import type { Log } from "#core/util/log.ts";
import { listPushes, verifySignature, type Push } from "./push-webhook.ts";
import { createPushAudit } from "./refused-pushes.ts";
import { respond } from "./respond.ts";

/** GitHub sends at most 25 MB, and a push of a thousand commits is a tenth of that. */
const maxBodyBytes = 5 * 1024 * 1024;

interface PushDependencies {
  readonly services: Pick<Services, "clusters" | "vault" | "snapshots" | "clock">;
  readonly engine: Pick<Engine, "start" | "audit">;
  readonly log: Log;
}

/**
 * `POST /push/CLUSTER/SITE`: the push webhook for GitHub, GitLab, Bitbucket, Gitea, Forgejo and Gogs. A caller without
 * the site's secret learns nothing, not even which sites exist.
 */
export function createPushRoutes({ services, engine, log }: PushDependencies): Routes {
  const { clusters, vault, snapshots, clock } = services;
  const auditRefusal = createPushAudit(engine.audit, () => clock.monotonic());

  async function handleWebhook(request: Request): Promise<Response> {
    if (request.method !== "POST") return respond(405, "POST only", { Allow: "POST" });
    const [, , cluster = "", name = ""] = new URL(request.url).pathname.split("/");
    const body = Buffer.from(await request.arrayBuffer());

    const blueprint = await clusters.blueprint(cluster);
    const site = blueprint?.sites.find((candidate) => candidate.name === name);
    if (site === undefined) return refuseUnsigned(cluster, name, { siteExists: false });

    const secret = sitePushSecret(await vault.secrets(cluster), name);
    const signature = verifySignature(request, body, secret);
    if (signature === null) return refuseUnsigned(cluster, name, { siteExists: true });

    const pushes = listPushes(request, body);
    const push = pushes.find((candidate) => findReasonToIgnore(site, candidate) === null) ?? pushes[0];
    if (push === undefined) return respond(200, `From now on, pushes will deploy ${name}.`);

    const reason = findReasonToIgnore(site, push);
    if (reason !== null) return respond(200, reason);
    return deployOnce(cluster, name, push, signature);
  }

  /** Each signed push deploys only once; otherwise anybody who captured it could replay it to undo a rollback. */
  async function deployOnce(cluster: string, site: string, push: Push, signature: string): Promise<Response> {
    const isSigned = signature !== "";
    const deliveryKey = `push/${site}/${signature}`;
    const isReplay = isSigned && (await snapshots.last(cluster, deliveryKey)) !== undefined;
    if (isReplay) return refuseReplay(cluster, site);

    const input = { cluster: ClusterName.parse(cluster), site, commit: push.after };
    const { runId } = await engine.start(sitePush, input, "nonet");
    if (isSigned) await snapshots.keep(cluster, deliveryKey, { run: runId });
    return respond(202, `Run ${runId} deploys ${site}.`);
  }

  async function refuseUnsigned(
    cluster: string,
    site: string,
    { siteExists }: { siteExists: boolean },
  ): Promise<Response> {
    log.warn({ cluster, site }, "rejected a push without a valid signature");
    const target = siteExists ? { cluster, site } : { cluster: null, site: null };
    await auditRefusal({ ...target, reason: "no valid signature" });
    return respond(401, "The secret of this webhook does not match any site here.");
  }

  async function refuseReplay(cluster: string, site: string): Promise<Response> {
    log.warn({ cluster, site }, "rejected a push that was deployed before");
    await auditRefusal({ cluster, site, reason: "repeated" });
    return respond(409, `This push has already been deployed. To deploy again, run /site deploy ${cluster} ${site}.`);
  }

  return { "/push/:cluster/:site": { maxBodyBytes, handle: handleWebhook } };
}

/** Why a push does not deploy the site; `null` if it does. */
function findReasonToIgnore({ name, source }: HostedSite, { ref, after }: Push): string | null {
  if (source === undefined) return `${name} has no repository, so pushes do not deploy it.`;
  if (/^0+$/.test(after)) return `${ref} was deleted, and ${name} stays as it is.`;
  if (ref === `refs/heads/${source.ref}` || ref === `refs/tags/${source.ref}`) return null;
  return `${name} is deployed from ${source.ref}, so a push to ${ref} changes nothing.`;
}
