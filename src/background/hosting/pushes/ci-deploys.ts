import { timingSafeEqual } from "node:crypto";
import { z } from "zod";
import { sitePush } from "#playbooks/sites/site-push.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { locateCiDeploy } from "#core/command/ci-deploy.ts";
import type { Services } from "#core/run/services.ts";
import { CommitId } from "#core/settings/git-source.ts";
import { sha256 } from "#core/util/hash.ts";
import type { Log } from "#core/util/log.ts";
import type { Engine } from "#engine/engine.ts";
import type { Routes } from "#telemetry/http.ts";
import { answerWithRun, lockedAnswer } from "./ci-answers.ts";
import { createPushAudit } from "./refused-pushes.ts";
import { respond } from "./respond.ts";

/** The form has two short fields. */
const maxBodyBytes = 4096;

/** How long a request waits for the end of its run. nginx gives up after 60 seconds, and some load balancers after 30. */
const waitMs = 25_000;

const CiRequest = z.object({ commit: CommitId, request: z.string().regex(/^[\w.-]{1,100}$/) });

interface CiDependencies {
  readonly services: Pick<Services, "clusters" | "vault" | "clock">;
  readonly engine: Pick<Engine, "start" | "findFirst" | "getBuiltInName" | "view" | "finished" | "cancel" | "audit">;
  readonly log: Log;
}

/**
 * `POST /push/CLUSTER/SITE/ci`: deploys one commit, and answers 200 only once the site serves it. While the run goes on, the answer is
 * 503, and the same request asks about the same run again. A caller without the site's token learns nothing, not even which sites exist.
 */
export function createCiRoutes({ services, engine, log }: CiDependencies): Routes {
  const { clusters, vault, clock } = services;
  const auditRefusal = createPushAudit(engine.audit, () => clock.monotonic());

  async function handle(request: Request): Promise<Response> {
    if (request.method !== "POST") return respond(405, "POST only", { Allow: "POST" });
    const [, , cluster = "", name = ""] = new URL(request.url).pathname.split("/");
    const form = new URLSearchParams(await request.text());

    const site = (await clusters.blueprint(cluster))?.sites.find((candidate) => candidate.name === name);
    if (site === undefined || !(await hasToken(request, cluster, name))) {
      log.warn({ cluster, site: name }, "rejected a deploy from CI without a valid token");
      await auditRefusal({ cluster: site ? cluster : null, site: site ? name : null, reason: "no valid token" });
      return respond(401, "This deploy token does not match any site here.", { "WWW-Authenticate": "Bearer" });
    }
    const refuse = (reason: string, answer: Response) =>
      auditRefusal({ cluster, site: name, reason }).then(() => answer);

    const wanted = CiRequest.safeParse(Object.fromEntries(form));
    if (!wanted.success) return refuse("bad request", respond(400, badRequestText));

    // The stored run is the record of its request, so no crash can leave the one without the other.
    const input = { cluster: ClusterName.parse(cluster), site: name, ...wanted.data };
    const known = await engine.findFirst(cluster, engine.getBuiltInName(sitePush.name), input);
    if (known !== undefined) return follow(known, request.signal);

    if (site.source === undefined)
      return refuse("no repository", respond(422, `${name} has no repository, so CI cannot deploy it.`));
    if ((await clusters.locks()).some((lock) => [null, cluster].includes(lock.cluster)))
      return refuse("locked", lockedAnswer(cluster));
    return follow((await engine.start(sitePush, input, "nonet")).runId, request.signal);
  }

  async function hasToken({ headers }: Request, cluster: string, site: string): Promise<boolean> {
    const [, given = ""] = /^Bearer +(\S+)$/i.exec(headers.get("authorization") ?? "") ?? [];
    const token = await vault.deployTokens.read(cluster, site);
    return timingSafeEqual(Buffer.from(sha256(given)), Buffer.from(sha256(token.reveal())));
  }

  async function follow(runId: string, left: AbortSignal): Promise<Response> {
    const signal = AbortSignal.any([left, AbortSignal.timeout(waitMs)]);
    const run = await engine.finished(runId, signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
      return engine.view(runId);
    });
    if (run === undefined) throw new TypeError(`there is no run ${runId}`);

    // A lock may last for days, and the deploy must not follow long after its job has failed.
    const isLockedOut = run.state === "queued" && run.waits?.behind.kind === "lock";
    if (isLockedOut && (await engine.cancel(runId, "nonet")) === "at once") return lockedAnswer(run.cluster ?? "");
    return answerWithRun(run);
  }

  return { [locateCiDeploy(":cluster", ":site")]: { maxBodyBytes, handle } };
}

const badRequestText =
  "The form needs the fields “commit”, with the 40 digits of a commit id, and “request”, with up to 100 letters, digits, " +
  "dots or hyphens that differ for each job. Nothing was deployed.";
