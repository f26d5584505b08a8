import { expect, test } from "vitest";
import { readJsonLayout, toJsonTable } from "../../../../src/render/json/table.ts";

test("the table of an extension stays as it is, and every cell gets a key", () => {
  const table = { columns: ["Last use", "", "no.", "no", "Größe"], rows: [["a", "b", "c", "d"]] };
  const records = [{ lastUse: "a", column2: "b", no: "c", no4: "d", größe: "" }];
  expect(toJsonTable(table, "1")).toEqual({ ...table, records });
  expect(toJsonTable(table, "2")).toEqual({ ...table, records });
});

test("what cards show makes no difference", () => {
  const table = { columns: ["if db1 dies"], keys: ["after"], rows: [["db2"]], card: { columns: ["then"], rows: [] } };
  expect(toJsonTable(table, "1")).toEqual({ columns: ["if db1 dies"], rows: [["db2"]], records: [{ after: "db2" }] });
});

test("the layout is the first one, unless the variable names the second", () => {
  expect(readJsonLayout({})).toBe("1");
  expect(readJsonLayout({ NONET_JSON_LAYOUT: "2" })).toBe("2");
  expect(() => readJsonLayout({ NONET_JSON_LAYOUT: "3" })).toThrow("NONET_JSON_LAYOUT is “3”");
});
