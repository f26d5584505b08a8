/** GB of the plans that do not have 2 GB for each CPU, by their names without the generation. */
const irregularPlans: Readonly<Record<string, number>> = {
  "nanode-1": 1,
  "standard-6": 16,
  "standard-8": 32,
  "standard-16": 64,
  "standard-20": 96,
  "standard-24": 128,
  "standard-32": 192,
  "highmem-1": 24,
  "highmem-2": 48,
  "highmem-4": 90,
  "highmem-8": 150,
  "highmem-16": 300,
};

/** Older names end in the number of CPUs; newer ones have the GB before it: `g8-dedicated-16-4`. */
function parsePlanName(plan: string): { readonly memoryGb: number; readonly cpus: number } {
  const [, memoryGb, cpus = "1"] = /(?:-(\d+))?-(\d+)$/.exec(plan) ?? [];
  const name = plan.replace(/^g\d+-/, "");
  return {
    memoryGb: irregularPlans[name] ?? Number(memoryGb ?? 2 * Number(cpus)),
    cpus: name === "highmem-1" ? 2 : Number(cpus),
  };
}

/** The memory that a Linode plan has at least. For the settings of nodes, which must not depend on an answer of the API. */
export const estimateMemoryGb = (plan: string): number => parsePlanName(plan).memoryGb;

/** The same for its CPUs. */
export const estimateCpus = (plan: string): number => parsePlanName(plan).cpus;

/** The number of PHP-FPM workers: a third of the memory at 60 MB each, but at least Debian's default of 5. */
export const countSingleSiteWorkers = (totalMb: number): number => Math.max(5, Math.floor(totalMb / 3 / 60));
