import type { openClusterHarness } from "./cluster-harness.ts";

/** Runs a command whose bot dies right after the provider has resized or rebuilt `node`; the next bot ends it. */
export async function killAfter(
  moment: "afterResize" | "afterRebuild",
  { harness, text, node }: { harness: Awaited<ReturnType<typeof openClusterHarness>>; text: string; node: string },
) {
  const crashed = Promise.withResolvers<void>();
  harness.script()[moment] = (changed) => {
    if (changed !== node) return Promise.resolve();
    crashed.resolve();
    return new Promise(() => undefined);
  };
  const runId = await harness.start(text);
  await Promise.race([crashed.promise, harness.finishRun(runId)]);
  await harness.close();
  harness.script()[moment] = () => Promise.resolve();
  await harness.reopen();
  return harness.finishRun(runId);
}
