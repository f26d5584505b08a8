// @module-tag full
// Needs only Node, but its simulated nights take 35 s of processor time.
import { describe } from "vitest";

// One file for all, so that the cluster of which each test gets a copy is built once.
describe("incidents of others", async () => void (await import("./suites/incidents.ts")));
describe("power cuts", async () => void (await import("./suites/power-cuts.ts")));
describe("proofs", async () => void (await import("./suites/proofs.ts")));
describe("permits", async () => void (await import("./suites/permits.ts")));
describe("load", async () => void (await import("./suites/load.ts")));
describe("sales", async () => void (await import("./suites/sales.ts")));
describe("updates", async () => void (await import("./suites/updates.ts")));
describe("verdicts", async () => void (await import("./suites/verdicts.ts")));
describe("cards", async () => void (await import("./suites/cards.ts")));
describe("whole nights", async () => void (await import("./suites/random-nights.ts")));
