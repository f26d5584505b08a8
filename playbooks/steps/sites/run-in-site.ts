import type { Cluster, Node } from "../../../src/core/cluster.ts";
import { converge } from "../../../src/core/converge.ts";
import { OpsError, toFailure } from "../../../src/core/errors.ts";
import { desiredItem } from "../../../src/core/operation.ts";
import type { Run, StepName } from "../../../src/core/playbook.ts";
import { siteTask, siteTaskResult, SiteTaskResult } from "../../../src/ops/site-task.ts";

interface Task extends StepName {
  readonly site: string;
  /** How long it may take. */
  readonly seconds: number;
  readonly folder: string;
  /** The program and what it is given. */
  readonly words: readonly string[];
  /** A file on the node that it reads from standard input. */
  readonly input?: string;
  /** Whether it may begin anew after an interruption. */
  readonly repeatable?: boolean;
}

/** What such a step ends with, so that nobody takes it for a success. */
const programFailed = "site_program_failed";

const lastLine = (text: string): string => text.slice(text.lastIndexOf("\n") + 1);

/** Runs a program once as the own user of a site, on one web server. Returns also when the program fails. */
export async function runInSite(
  run: Run,
  cluster: Cluster,
  web: Node,
  { name, title, site, seconds, folder, words, input, repeatable = false }: Task,
): Promise<SiteTaskResult> {
  const id = `${run.id}-${name.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-")}`.slice(0, 80);
  const step = { name, title, node: web.name, value: SiteTaskResult };
  return run
    .step(step, async ({ signal, shutdownSignal }) => {
      const target = run.services.connect(cluster.blueprint.name, web);
      const task = { site, id, seconds, folder, run: [...words], repeatable, ...(input !== undefined && { input }) };
      const stages = [{ name: "task", items: [desiredItem(siteTask, task)] }];
      await converge(target, stages, { signal, shutdownSignal, deadlineMs: (seconds + 60) * 1000 });
      const [value] = await target.read([siteTaskResult(id)], { signal, deadlineMs: 30_000 });
      const said = lastLine(value.output);
      if (value.ok) return { sentence: said || "Done.", value, changed: 1 };
      throw new OpsError({ code: programFailed, message: said || "It failed without a word.", output: value.output });
    })
    .catch((error: unknown) => {
      const { code, output = "" } = toFailure(error);
      if (code !== programFailed) throw error;
      return { ok: false, output };
    });
}
