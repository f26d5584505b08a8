import { createHash } from "node:crypto";
import type { Caller } from "#core/command/caller.ts";
import type { BotApi, SiteOverview } from "#core/command/bot-api.ts";
import { toFailure, type Failure } from "#core/util/errors.ts";
import { describeRequester, isFinished, type RunView } from "#core/run/run-events.ts";
import { describeLock } from "#core/cards/run-queue-position.ts";
import { noticeCard } from "#core/cards/notice-card.ts";
import { pictureOf, runCard } from "#core/cards/run-card.ts";
import { altText } from "#render/pictures/draw.ts";
import type { ClusterSummary, PictureRef, RunSummary, PageState, SitePage } from "#core/command/web-protocol.ts";
import type { SiteRef } from "#core/command/site-view.ts";
import { toProblem } from "./problem.ts";

/** Returns a function that reads the current state for a page; `runId` and `site` are the run and the site that it shows. */
export function createStateReader(
  api: BotApi,
  caller: Caller,
  runId: string | null,
  site: SiteRef | null = null,
): () => Promise<PageState> {
  let problem: Failure | null = null;
  const readRun = async () => {
    // Each denied attempt would be audited, so there is only one.
    if (runId === null || problem !== null) return null;
    try {
      const view = await api.getRun(runId, caller);
      const card = runCard(view);
      // The page loads the picture by its URL.
      return {
        card: { ...card, picture: null },
        picture: toPictureRef(view),
        problem: view.failure && toProblem(view.failure),
      };
    } catch (error) {
      problem = toFailure(error);
      return null;
    }
  };
  return async () => {
    const [overview, run, ofSite] = await Promise.all([
      api.getOverview(caller),
      readRun(),
      site && api.getSiteOverview(site, caller),
    ]);
    return {
      name: api.nameOf(caller) ?? "",
      clusters: (await Promise.all(overview.clusters.map((name) => toClusterSummary(api, name, caller)))).flat(),
      sites: [...overview.sites.values()].flat(),
      mayReadAudit: api.commandsFor(caller).some(({ name }) => name === "audit head"),
      runs: overview.runs.map(toRunSummary),
      ended: overview.ended.map(toRunSummary),
      locks: overview.locks.map(describeLock),
      notices: overview.notices.map((notice) => ({ id: notice.id, card: noticeCard(notice) })),
      run,
      sitePage: ofSite && toSitePage(ofSite),
      problem,
    };
  };
}

const hashJson = (value: object): string =>
  createHash("sha256").update(JSON.stringify(value)).digest("base64url").slice(0, 22);

/** Equal for equal states, also after a restart. */
export const stateHash = (state: PageState): string => hashJson(state);

const toSitePage = ({ runs, ...rest }: SiteOverview): SitePage => ({
  ...rest,
  runs: runs.filter((run) => !isFinished(run)).map(toRunSummary),
  ended: runs.filter(isFinished).map(toRunSummary),
});

/** Empty if the person has just lost the right to see the cluster. */
async function toClusterSummary(api: BotApi, name: string, caller: Caller): Promise<ClusterSummary[]> {
  const status = await api.getLastStatus(name, caller);
  if (status === undefined) return [];
  const { drawing, runId } = status;
  const { nodes, ...health } = status.health;
  const backups = status.backups && { ok: status.backups.ok, text: status.backups.text };
  // A picture that has changed gets another URL, so that the browser loads it at once.
  const picture = drawing && { src: `/api/clusters/${name}/${hashJson(drawing)}/picture.svg`, alt: altText(drawing) };
  return [{ name, health, nodes, runId, picture, backups }];
}

function toPictureRef(view: RunView): PictureRef | null {
  const picture = pictureOf(view);
  if (picture === null) return null;
  return { src: `/api/runs/${view.id}/picture.svg`, alt: altText(picture), isTimeline: picture.kind === "timeline" };
}

/** A view never changes, and its card takes as long to make as its plan is large. */
const summaries = new WeakMap<RunView, RunSummary>();
const toRunSummary = (run: RunView): RunSummary => summaries.getOrInsertComputed(run, summarizeRun);

function summarizeRun(run: RunView): RunSummary {
  const card = runCard(run);
  const { checklist } = card;
  return {
    id: run.id,
    actor: describeRequester(run),
    card: {
      ...card,
      picture: null,
      checklist: checklist.filter(({ state }) => state === "running" || state === "failed"),
      // Questions are shown with all their details, because they can be answered in the overview.
      ...(card.question === null && { table: null, text: null, diff: [] }),
    },
    problem: run.failure && toProblem(run.failure),
    done: checklist.filter(({ endedAt }) => endedAt !== null).length,
    steps: checklist.length,
  };
}
