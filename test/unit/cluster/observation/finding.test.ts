import { expect, it } from "vitest";
import { Finding } from "#cluster/observation/finding.ts";

it("reads a finding that an earlier version stored", () => {
  const message = "db1: port 22 is open";
  expect(Finding.parse({ level: "degraded", says: message })).toEqual({ level: "degraded", message });
  expect(Finding.parse({ level: "degraded", message, about: "22" })).toEqual({ level: "degraded", message });
});
