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

/** The memory that a Linode plan has at least, where neither the API nor the machine can be asked. Names end in the number of CPUs. */
export const estimateMemoryGb = (plan: string): number =>
  irregularPlans[plan.replace(/^g\d+-/, "")] ?? 2 * Number(/-(\d+)$/.exec(plan)?.[1] ?? 1);
