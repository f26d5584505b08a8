import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";

/**
 * Holds the language of the code and the manual: no export is called by a name that was retired because it did not say
 * what it stands for, and some words are not used at all, because here they stood for something that no search engine finds.
 */
const retired = new Set(readFileSync("scripts/retired-names.txt", "utf8").split(/\s+/));
const words = "desk|mouth|witness|sights|untold|knock|knocks|knocked|knocking";
const titled = words.replaceAll(/\b[a-z]/g, (letter) => letter.toUpperCase());
/** As a word, and as a part of a name: `mouth`, `#mouth`, `openMouth`, `MouthError`. */
const word = new RegExp(`(?<![A-Za-z])(${words})(?![a-z])|(${titled})(?![a-z])`, "g");
const exported = /^export (?:default )?(?:abstract )?(?:async )?(?:const|let|function\*?|class|interface|type) (\w+)/gm;

/** Old names that live on: aliases for extensions, names in stores of earlier versions, and recorded output. */
const exempt = [
  /^src\/deprecated(-members)?\.ts$/,
  /^docs\/public-surface\.txt$/,
  /^test\/integration\/store\/releases\.test\.ts$/,
  /^src\/store\/sql\/migrations\.ts$/,
  /^test\/integration\/store\/migrations\.test\.ts$/,
  /^test\/fixtures\/recorded\//,
  /^scripts\/(check-words\.ts|retired-names\.txt)$/,
  /^package-lock\.json$/,
];

const files = execFileSync("git", ["ls-files"], { encoding: "utf8" })
  .split("\n")
  .filter((file) => /\.(ts|js|css|html|md|ya?ml|json|txt|py|sh|php)$/.test(file))
  .filter((file) => !exempt.some((pattern) => pattern.test(file)) && existsSync(file));

const problems = files.flatMap((file) => {
  const text = readFileSync(file, "utf8");
  const lineOf = (index: number) => `${file}:${text.slice(0, index).split("\n").length}`;
  const names = file.endsWith(".ts") ? [...text.matchAll(exported)].filter(([, name = ""]) => retired.has(name)) : [];
  return [
    ...names.map(({ index, 1: name }) => `${lineOf(index)} exports “${name}”, a retired name: say what it stands for`),
    ...[...text.matchAll(word)].map(({ index, 0: found }) => `${lineOf(index)} says “${found}”: use the field's word`),
  ];
});
if (files.length === 0) throw new Error("the check of words found no files");
for (const problem of problems) console.error(problem);
console.log(`words: ${files.length} files, ${problems.length} problems`);
process.exitCode = problems.length === 0 ? 0 : 1;
