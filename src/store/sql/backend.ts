import type { OpenWorkflowOptions } from "openworkflow";

/** Where OpenWorkflow stores workflows and their steps. Nonet reaches its tables through these methods alone. */
export type Backend = OpenWorkflowOptions["backend"];

/** Each method takes one object. */
type Params = { readonly workerId?: string } | undefined;

/** A backend whose calls go through `around`, which makes them with `call`. */
export function wrapBackend(
  backend: Backend,
  around: (name: keyof Backend, params: Params, call: (params: Params) => Promise<unknown>) => Promise<unknown>,
): Backend {
  return new Proxy(backend, {
    get: (target, name: keyof Backend) =>
      typeof target[name] === "function"
        ? (params: Params) => around(name, params, async (given) => target[name](given as never))
        : undefined,
  });
}
