import { readFileSync } from "node:fs";
import { expect, it } from "vitest";

const read = (path: string) => JSON.parse(readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8"));

it("pins each package by its checksum, for every system", () => {
  const lock: { packages: Record<string, { link?: true; integrity?: string }> } = read("package-lock.json");
  const packages = Object.entries(lock.packages).filter(([path]) => path.includes("node_modules/"));
  const unpinned = packages.filter(([, entry]) => entry.link !== true && !entry.integrity?.startsWith("sha512-"));
  expect(packages.length).toBeGreaterThan(100);
  expect(unpinned.map(([path]) => path)).toEqual([]);
});

it("lists its parts with their checksums in the package", () => {
  const parts: { bomFormat: string; components: { name: string; hashes?: object[] }[] } = read("dist/sbom.cdx.json");
  const { bomFormat, components } = parts;
  expect(bomFormat).toBe("CycloneDX");
  const hashed = new Set(components.filter(({ hashes }) => hashes !== undefined).map(({ name }) => name));
  expect(Object.keys(read("package.json").dependencies).filter((name) => !hashed.has(name))).toEqual([]);
});

it("bundles no library that npm audit --omit=dev would leave out", () => {
  const lock: { packages: Record<string, { name?: string; version: string; dev?: true }> } = read("package-lock.json");
  const audited = Object.entries(lock.packages)
    .filter(([, { dev }]) => dev !== true)
    .map(([folder, { name, version }]) => `${name ?? folder.replace(/^.*node_modules\//, "")}@${version}`);
  const { components }: { components: { name: string; version: string }[] } = read("dist/sbom.cdx.json");
  const parts = components.map(({ name, version }) => `${name}@${version}`);
  expect(parts.filter((part) => !audited.includes(part))).toEqual([]);
});
