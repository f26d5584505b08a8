import { z } from "zod";
import { pathId, readBody } from "../body.ts";
import type { Routes } from "../context.ts";
import { badRequest, notFound } from "../errors.ts";
import { paginate } from "../paging.ts";
import { Endpoints } from "../storage-endpoints.ts";

/** Of an account, and of a limited key (Akamai TechDocs, "Quotas and limits"). */
const most = { keys: 100, buckets: 25 };

const keyBody = z.strictObject({
  label: z.string().min(3, "Length must be 3-50 characters").max(50, "Length must be 3-50 characters"),
  regions: z.array(z.string()).min(1),
  bucket_access: z
    .array(
      z.strictObject({ region: z.string(), bucket_name: z.string(), permissions: z.enum(["read_only", "read_write"]) }),
    )
    .max(most.buckets)
    .optional(),
});

/** Endpoints and keys of the object storage. Buckets are made at the endpoint itself. */
export const objectStorageRoutes: Routes = (app, { storage, store }) => {
  const keys: { readonly id: number; readonly accessKey: string; readonly view: { readonly label: string } }[] = [];
  const endpoints = new Endpoints(storage);
  app.get("/object-storage/endpoints", (c) => {
    if ((c.req.query("page") ?? "1") === "1") endpoints.reorder();
    return c.json(paginate(endpoints.list(), c.req.query(), c.req.header("X-Filter"), ["region", "endpoint_type"]));
  });
  app.get("/object-storage/keys", (c) =>
    c.json(
      paginate(
        keys.map(({ view }) => view),
        c.req.query(),
        c.req.header("X-Filter"),
        ["label"],
      ),
    ),
  );
  app.post("/object-storage/keys", async (c) => {
    const { label, regions, bucket_access: access } = await readBody(c, keyBody);
    const asked = [...regions, ...(access ?? []).map(({ region }) => region)];
    if (storage === null || asked.some((region) => !storage.regions.includes(region)))
      throw badRequest("region is not valid", "regions");
    if (keys.length >= most.keys) throw badRequest("The maximum number of Object Storage keys is reached.");
    const rights = access?.map(({ bucket_name: name, permissions }) => [name, permissions] as const);
    const { accessKey, secretKey } = storage.createKey(rights === undefined ? null : Object.fromEntries(rights));
    const id = store.nextId("storageKey");
    const view = {
      id,
      label,
      access_key: accessKey,
      secret_key: "[REDACTED]",
      limited: access !== undefined,
      bucket_access: access ?? null,
      regions: endpoints.assign(asked),
    };
    keys.push({ id, accessKey, view });
    // Only this answer has the secret.
    return c.json({ ...view, secret_key: secretKey });
  });
  app.delete("/object-storage/keys/:id", (c) => {
    const at = keys.findIndex(({ id }) => id === pathId(c, "id"));
    const [key] = at < 0 ? [] : keys.splice(at, 1);
    if (key === undefined) throw notFound();
    storage?.revokeKey(key);
    return c.json({});
  });
};
