import type { AcmeAnswer } from "./front.ts";

/** A problem, of one of the kinds in RFC 8555, 6.7. */
export const createProblem = (status: number, kind: string, detail: string, more: object = {}): AcmeAnswer => ({
  status,
  headers: { "content-type": "application/problem+json" },
  text: JSON.stringify({ type: `urn:ietf:params:acme:error:${kind}`, detail, status, ...more }),
});

/** One refused domain is named in the text only, several as subproblems. */
function refuseSome(status: number, kind: string, reasons: readonly (readonly [name: string, detail: string])[]) {
  const [first, ...others] = reasons;
  if (first === undefined) return null;
  if (others.length === 0) return createProblem(status, kind, first[1]);
  const subproblems = reasons.map(([value, detail]) => ({ detail, identifier: { type: "dns", value } }));
  return createProblem(status, kind, `${first[1]} (and ${others.length} more problems)`, { subproblems });
}

/** Boulder, ra/ra.go, NewOrder: 100 names, the block list (policy/pa.go, combineSubErrors), wildcardOverlap. */
export function refuseNames(names: readonly string[], blocked: readonly string[]): AcmeAnswer | null {
  if (names.length > 100) return createProblem(400, "malformed", "Order cannot contain more than 100 identifiers");
  const reasons = names
    .filter((name) => blocked.includes(name))
    .map((name) => [name, `Cannot issue for "${name}": it is on the block list`] as const);
  const covered = names.find((name) => !name.startsWith("*") && names.includes(name.replace(/^[^*.]+/, "*")));
  return (
    refuseSome(400, "rejectedIdentifier", reasons) ??
    (covered === undefined ? null : createProblem(400, "malformed", `"${covered}" is redundant with a wildcard domain`))
  );
}

/** Boulder, ra/ra.go, recheckCAA, and va/caa.go, DoCAA: a record counts for all below it. */
export function refuseByCaa(names: readonly string[], forbidden: readonly string[]): AcmeAnswer | null {
  const reasons = names.flatMap((name) =>
    forbidden
      .filter((parent) => name === parent || name.endsWith(`.${parent}`))
      .map((parent) => [name, `While processing CAA for ${name}: CAA record for ${parent} prevents issuance`] as const),
  );
  return refuseSome(403, "caa", reasons);
}
