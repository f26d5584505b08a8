import { expect, it } from "vitest";
import { explainDenied } from "#config/denied.ts";
import { machineOwner } from "#config/state-dir.ts";

it("says who may not read a file, and what helps", () => {
  const denied = Object.assign(new Error("EACCES"), { code: "EACCES" });
  const advice = `The user ${machineOwner} has no read permission. Run chmod a+r /etc/nonet/nonet.yaml`;
  expect(explainDenied("/etc/nonet/nonet.yaml", denied)).toContain(advice);
  expect(explainDenied("/etc/nonet/nonet.yaml", new Error("EISDIR"))).toBeUndefined();
});
