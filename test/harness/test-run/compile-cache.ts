import { join } from "node:path";

/** The environment that lets all processes which tests start share what Node compiled: half of a start is compilation. */
export const compileCache = {
  NODE_COMPILE_CACHE: join(import.meta.dirname, "../../../node_modules/.cache/nonet-tests"),
};
