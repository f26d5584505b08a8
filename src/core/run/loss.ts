import { z } from "zod";

/** Left out where the loss concerns all sites, or the cluster itself. */
const site = z.string().exactOptional();
/** Milliseconds since 1970: only what was written from then on is lost. Left out, all of it is. */
const since = z.number().exactOptional();

/** Something that a run takes away from the live sites or the cluster. What a plan does not declare in this way is kept. */
export const Loss = z.discriminatedUnion("kind", [
  /** Rows of the site's database, or of one table in it. Its further databases count only with `hasFurtherDatabases`. */
  z.object({
    kind: z.literal("rows"),
    site,
    table: z.string().exactOptional(),
    hasFurtherDatabases: z.boolean().exactOptional(),
    since,
  }),
  /** Files of the site, or those in one folder of it. */
  z.object({ kind: z.literal("files"), site, folder: z.string().exactOptional(), since }),
  /** Mail that waits for delivery. */
  z.object({ kind: z.literal("mail"), site }),
  /** `name` says which one: `SITE_SECRET`, `php wp-cron.php`, `memory_limit`, `the export of the retired machines`. */
  z.object({ kind: z.enum(["key", "job", "setting", "copy", "log"]), site, name: z.string() }),
]);
export type Loss = Readonly<z.infer<typeof Loss>>;
