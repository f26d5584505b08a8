import { z } from "zod";
import { plainMessages } from "../util/schema-messages.ts";
import { StorageMb, WebCount, type Role } from "./blueprint.ts";

/** As all plans of Linode are called: `g6-standard-4`. */
const planId = /^g\d+-[a-z0-9-]{1,40}$/;

/** Plans with shared processors, the smallest first. */
export const sharedPlans = "g6-nanode-1 g6-standard-1 g6-standard-2 g6-standard-4 g6-standard-6 g6-standard-8".split(
  " ",
);

/** The next larger plan; `undefined` for the largest, and for plans of other kinds. */
export const findLargerPlan = (type: string): string | undefined =>
  sharedPlans.includes(type) ? sharedPlans[sharedPlans.indexOf(type) + 1] : undefined;

/** `100GB`, `20480 MB`. Linode counts 1024 MB as one GB. */
const storageSize = /^(\d{1,8}) ?([mgt])i?b?$/;
const mbPer = { m: 1, g: 1024, t: 1024 * 1024 } as const;

/** The MB of a wanted size such as `100GB`; `null` for a number of web servers or a Linode plan. */
export function storageMbOf(size: number | string): number | null {
  const [, digits, unit] = storageSize.exec(String(size).toLowerCase()) ?? [];
  return digits === undefined ? null : Number(digits) * mbPer[unit as keyof typeof mbPer];
}

/** MB as people write them: `100 GB`. */
export const formatStorage = (storageMb: number): string =>
  storageMb % 1024 === 0 ? `${storageMb / 1024} GB` : `${storageMb} MB`;

/** What a role is scaled to: a number of web servers, a Linode plan or a storage size. Typed at a prompt, all are text. */
export const WantedSize = z
  .union([z.string(), z.number()])
  .transform((typed, context): number | string => {
    const text = String(typed).trim().toLowerCase();
    if (planId.test(text)) return text;
    const storage = StorageMb.safeParse(storageMbOf(text));
    if (storage.success) return formatStorage(storage.data).replace(" ", "");
    const isNumber = /^-?\d+$/.test(text);
    const count = WebCount.safeParse(isNumber ? Number(text) : text, plainMessages);
    if (count.success) return count.data;
    context.addIssue({ code: "custom", message: isNumber ? (count.error.issues[0]?.message ?? "") : "" });
    return z.NEVER;
  })
  .describe("2 to 20 web servers, a Linode plan such as g6-standard-4, or a storage size such as 100GB")
  .meta({
    examples: [4],
    suggestions: ["2", "3", "4", "6", "8", ...sharedPlans, "20GB", "50GB", "100GB", "200GB"],
  });

/** Why a role cannot have this size; `null` if it can. */
export function findSizeProblem(role: Role, size: number | string): string | null {
  const isStorage = storageMbOf(size) !== null;
  if (typeof size === "string" && isStorage && role !== "nfs") {
    return `only nfs has a storage size; for a larger disk of ${role}, name a larger Linode plan such as g6-standard-4`;
  }
  if (typeof size === "string" || role === "web") return null;
  const orDisk = role === "nfs" ? ", or a storage size such as 100GB" : "";
  return `the number of ${role} nodes is fixed; to change their size, name a Linode plan such as g6-standard-4${orDisk}`;
}
