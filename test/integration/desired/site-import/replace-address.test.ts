// @module-tag full
import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { present } from "../../../support/rendered-files.ts";
import { loadDump } from "./load-dump.ts";
import { cleanUp, portOfDatabase, programs, querySite, setUp, siteEnvironment } from "./old-host.ts";

const replace = (...given: string[]) => {
  const words = [`-dmysqli.default_port=${portOfDatabase()}`, join(programs, "replace_address.php"), ...given];
  const done = spawnSync("php", words, { env: siteEnvironment(), encoding: "utf8" });
  return `${done.stdout}${done.stderr}`;
};

describe.runIf(["php", "mariadbd"].every(present))("the address of an imported site", () => {
  beforeAll(setUp, 60_000);
  afterAll(cleanUp);

  test("is replaced in all texts, whatever holds them", () => {
    const inner = "serialize(['Größe', 'https://old.example/a', 7, true, null, 1.5])";
    const serialized = (host: string) =>
      execFileSync(
        "php",
        [
          "-r",
          `echo serialize([(object) ['x' => ${inner}], new ArrayObject(['http://old.example'])]);`
            .replaceAll("old.example", host)
            .replaceAll("http://", host === "old.example" ? "http://" : "https://"),
        ],
        { encoding: "utf8" },
      );
    const texts: [string, string][] = [
      [
        "see http://old.example, https://www.OLD.example/b",
        "see https://www.new.example/shop, https://www.new.example/shop/b",
      ],
      ["//old.example/c", "//www.new.example/shop/c"],
      [String.raw`{"u":"https:\/\/old.example\/d"}`, String.raw`{"u":"https:\/\/www.new.example\/shop\/d"}`],
      ["?u=https%3A%2F%2Fold.example%2Fe", "?u=https%3A%2F%2Fwww.new.example%2Fshop%2Fe"],
      [serialized("old.example"), serialized("www.new.example/shop")],
      ["https://old.example.org info@old.example https://my.old.example", ""],
      ['a:1:{i:0;s:3:"https://old.example";}', ""],
    ];
    const rows = texts.map(([text], at) => `(${at}, 0x${Buffer.from(text).toString("hex")}, '')`).join();
    const dump = `CREATE TABLE wp_posts (id int PRIMARY KEY, t longtext, guid varchar(90)) CHARSET=utf8mb4;
      INSERT INTO wp_posts VALUES ${rows}, (99, '', 'https://old.example/?p=99');
      CREATE TABLE short (t varchar(20) PRIMARY KEY); INSERT INTO short VALUES ('https://old.example');
      CREATE TABLE wp_blogs (domain varchar(90)); INSERT INTO wp_blogs VALUES ('old.example');
      ALTER TABLE wp_blogs ADD id int PRIMARY KEY AUTO_INCREMENT;`;
    expect(loadDump(dump)).toBe("");
    expect(replace("https://old.example/", "https://www.new.example/shop")).toBe(
      "6 texts name https://www.new.example/shop now. Texts that stay as they were, because the new address does not fit there: 1.\n",
    );
    const found = querySite("SELECT HEX(t) FROM wp_posts WHERE id < 99 ORDER BY id").split("\n");
    expect(found.map((text) => Buffer.from(text, "hex").toString())).toEqual(texts.map(([old, now]) => now || old));
    expect(querySite("SELECT guid FROM wp_posts WHERE id = 99")).toBe("https://old.example/?p=99");
    expect(querySite("SELECT t FROM short; SELECT domain FROM wp_blogs")).toBe("https://old.example\nwww.new.example");
  });

  test("may have been in a folder, or have letters of its own", () => {
    const texts = ["http://localhost/müller/a", "https://www.müller.example/b", "http://localhost/other"];
    expect(
      loadDump(`CREATE TABLE a (t varchar(90) PRIMARY KEY); INSERT INTO a VALUES ('${texts.join("'),('")}');`),
    ).toBe("");
    for (const old of ["localhost/müller", "müller.example"]) replace(`https://${old}`, "https://new.example");
    expect(querySite("SELECT t FROM a ORDER BY t")).toBe(
      "http://localhost/other\nhttps://new.example/a\nhttps://new.example/b",
    );
  });

  test("is told apart from what is none", () => {
    expect(replace("old.example", "https://new.example")).toContain("not 'old.example'. Nothing was changed.");
  });
});
