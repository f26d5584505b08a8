import { expect, test } from "vitest";
import { createProcessorMarks } from "#scripts/docs/processor-marks.ts";
import { formatReleaseTables, listHardware } from "#scripts/docs/release-tables.ts";

const whole = { ok: true, commit: "aaaa1111", hardware: "2 × Fast, 24 GiB", at: "2027-01-04T12:00:00Z", seconds: 90 };

const format = (results: Parameters<typeof listHardware>[0], version = "1.0.0") =>
  formatReleaseTables(results, {
    marks: createProcessorMarks(listHardware(results)),
    version,
    versionAt: (commit) => (commit === whole.commit ? "1.0.0" : "0.9.0"),
  });

test("the tables name the version of the whole check and no commit, and mark figures of another processor", () => {
  const page = format({
    install: whole,
    "db-planned-move": { ...whole, figure: "1 s" },
    "active-db-power-cut": { ...whole, ok: false },
    "lb-planned-move": { ...whole, commit: "bbbb2222", hardware: "2 × Fast, 48 GiB", figure: "2 s" },
    "grow-nfs": { ...whole, commit: "cccc3333", hardware: "2 × Slow, 24 GiB", figure: "3 s" },
  });
  expect(page).toContain("which ran on Nonet 1.0.0.");
  expect(page).toContain("2 of 3 scenarios passed.");
  expect(page).toContain("on other builds of Nonet; 2 of 2 passed.");
  expect(page).not.toMatch(/aaaa1111|bbbb2222|cccc3333|has not run/);
  expect(page).toContain("measured on 2 × Fast. † marks a figure from 2 × Slow.");
  const figures = [...page.matchAll(/\| (\d.*?|\*\*failed.*?) +\|$/gm)].map(([, figure = ""]) => figure);
  expect(figures.toSorted()).toEqual(["**failed**", "1 s", "2 s", "3 s †", "90 s in total"]);
});

test("they say so if the check has not run on this version", () => {
  expect(format({ install: whole }, "1.1.0")).toContain("The check has not run on 1.1.0 yet.");
});

test("without results, they name no version", () => {
  expect(format({})).toMatch(/is lost\. None has a result yet\.$/);
});
