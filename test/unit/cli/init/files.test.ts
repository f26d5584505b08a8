import { mkdtempSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeEach, describe, expect, it } from "vitest";
import { editConfigFile } from "#cli/init/config-file.ts";
import { setVariables } from "#config/write-env-file.ts";
import { saveFiles } from "#cli/init/save.ts";

let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "init-"));
  path = join(folder, "nonet.yaml");
});

describe("the configuration file", () => {
  it("is unchanged where nothing was set", async () => {
    const example = fileURLToPath(new URL("../../../../nonet.example.yaml", import.meta.url));
    const file = await editConfigFile({ NONET_CONFIG: example });
    expect(file.toString()).toBe(readFileSync(example, "utf8"));
    file.setIn("clusters", "prod", { operators: ["198.51.100.7/32"], "regions.cluster": "us-ord" });
    file.setIn("people", "carol", { discord: "323456789012345678" });
    expect(file.toString()).toBe(readFileSync(example, "utf8").replace("223456789012345678", "323456789012345678"));
  });

  it.each([
    ["nothing", "", ""],
    ["comments only", "# Ours.\n", "# Ours.\n\n"],
    ["an empty list", "clusters: []\n", ""],
    ["an empty section", "clusters:\n", ""],
    ["the beginning of a document", "---\n{}\n", "---\n"],
  ])("can hold %s", async (_what, before, kept) => {
    writeFileSync(path, before);
    const file = await editConfigFile({ NONET_CONFIG: path });
    file.setIn("clusters", "prod", { operators: ["198.51.100.7/32"] });
    expect(file.toString()).toContain(kept);
    writeFileSync(path, file.toString());
    expect((await editConfigFile({ NONET_CONFIG: path })).current.clusters).toMatchObject([
      { name: "prod", operators: ["198.51.100.7/32"] },
    ]);
  });

  it("must have no mistakes", async () => {
    writeFileSync(path, "clusters:\n  - name: PROD\n");
    const open = () => editConfigFile({ NONET_CONFIG: path });
    await expect(open()).rejects.toThrow(/nonet.yaml, cluster PROD, line 2: .*\(and 1 other mistake\)\.$/);
    writeFileSync(path, "clusters: [");
    await expect(open()).rejects.toThrow(`${path}, line 1: it is not YAML`);
    writeFileSync(path, "Clusters: []\n");
    await expect(open()).rejects.toThrow(
      /Nonet can read this file, but it does not follow the format in \/.*docs\/reference\/configuration\.md/,
    );
  });
});

it.each([
  ["", "A=1\n"],
  ["B=2", "B=2\nA=1\n"],
  ["A=0\nexport A = 0\n# A=\n", "A=0\nA=1\n# A=\n"],
  ["# A=\n#AB=\nB=2\n", "A=1\n#AB=\nB=2\n"],
])("sets a variable in %j", (before, after) => {
  expect(setVariables(before, { A: "1" })).toBe(after);
});

describe("saving", () => {
  const mode = (name: string) => (statSync(join(folder, name)).mode & 0o777).toString(8);

  it("never lets others read secrets, and follows links", async () => {
    writeFileSync(join(folder, "secrets"), "old", { mode: 0o644 });
    symlinkSync("secrets", join(folder, ".env"));
    const files = [
      { path, text: "new", mode: 0o644 },
      { path: join(folder, ".env"), text: "new", mode: 0o600 },
    ];
    await saveFiles(files, async (written) => {
      expect(written.map((name) => (statSync(name).mode & 0o777).toString(8))).toEqual(["644", "600"]);
      expect(readFileSync(join(folder, ".env"), "utf8")).toBe("old");
    });
    expect([mode("nonet.yaml"), mode("secrets")]).toEqual(["644", "600"]);
    expect(readFileSync(join(folder, "secrets"), "utf8")).toBe("new");
    expect(readdirSync(folder).toSorted()).toEqual([".env", "nonet.yaml", "secrets"]);
  });

  it("writes nothing when the texts are refused", async () => {
    const refuse = () => Promise.reject(new Error("refused"));
    await expect(saveFiles([{ path, text: "new", mode: 0o644 }], refuse)).rejects.toThrow("refused");
    expect(readdirSync(folder)).toEqual([]);
  });
});
