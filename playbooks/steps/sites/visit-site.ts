import type { Cluster } from "../../../src/core/cluster.ts";
import type { HostedSite } from "../../../src/core/hosted-site.ts";
import { nodeStep, type Run, type PlanContext } from "../../../src/core/playbook.ts";
import type { Services } from "../../../src/core/services.ts";
import { observeValue } from "../../../src/checks/collect/query-node.ts";
import { siteAnswer, SiteAnswer } from "../../../src/ops/facts/site-answer.ts";
import { copyKeeper } from "../pairs/keep-copy.ts";

export const isWell = ({ status }: SiteAnswer): boolean => status >= 200 && status < 400;

/** `answered with status 500: PHP Fatal error …` */
export const describeAnswer = ({ status, complaint }: SiteAnswer): string =>
  `${status === 0 ? "did not answer in time" : `answered with status ${status}`}${complaint === null ? "" : `: ${complaint}`}`;

/** New code is not in the memory of PHP yet, so its first pages may take longer than people would wait. */
const patienceMs = 90_000;

/** Asks for a page again for a while where it took too long, or there was no server for it. Returns the last answer. */
export async function askPatiently(
  { clock }: Pick<Services, "clock">,
  context: PlanContext,
  ask: () => Promise<SiteAnswer>,
): Promise<SiteAnswer> {
  const end = clock.now() + patienceMs;
  for (;;) {
    const answer = await ask();
    if ((answer.status !== 0 && answer.status <= 500) || clock.now() > end) return answer;
    context.report(`It ${describeAnswer(answer)}. Asking again.`);
    await clock.sleep(2000, context.signal);
  }
}

/** Asks for a site from outside as a visitor would; `null` when nobody could. */
export function visitSite(
  run: Run,
  cluster: Cluster,
  { domains: [domain = ""], check }: Pick<HostedSite, "domains" | "check">,
): Promise<SiteAnswer | null> {
  const visitor = copyKeeper(cluster);
  return run.step(
    { ...nodeStep(visitor, "visit", `Visit ${domain}`), value: SiteAnswer.nullable() },
    async (context) => {
      const question = { domain, path: check, at: { address: cluster.floating.lb.address } };
      const target = run.services.connect(cluster.blueprint.name, visitor);
      const options = { signal: context.signal, deadlineMs: 60_000 };
      const ask = async () => (await target.read([siteAnswer(question)], options))[0];
      const seen = await observeValue(context, () => askPatiently(run.services, context, ask));
      if (!seen.known) return { sentence: `Unknown: ${seen.why}`, value: null };
      return { sentence: `It ${describeAnswer(seen.value)}.`, value: seen.value };
    },
  );
}
