/** Code of errors about how a program was called; they end it with exit code 2. */
export const badUsage = "bad_usage";

/** npm scripts of a checkout; what has none is started by `bin/nonet`. */
const scripts: Readonly<Record<string, string>> = {
  start: "npm start",
  run: "npm run nonet",
  doctor: "npm run doctor",
  backup: "npm run backup",
};

/** A package holds compiled files only. */
const isCheckout = import.meta.url.endsWith(".ts");

/** What people type here to run one of Nonet's programs: what they typed this time, as `bin/nonet` reports it, or an npm script. */
export function formatCommandLine(program: string, options = ""): string {
  const typed = process.env["_NONET_TYPED"];
  const script = isCheckout && typed === undefined ? scripts[program] : undefined;
  if (script !== undefined) return options === "" ? script : `${script} -- ${options}`;
  return `${typed ?? (isCheckout ? "bin/nonet" : "nonet")} ${program} ${options}`.trimEnd();
}

/** The full path of a file of this installation: a checkout, or a package that npm installed. */
export const packagePath = (file: string): string =>
  decodeURIComponent(new URL(`${isCheckout ? "" : "../"}../../../${file}`, import.meta.url).pathname);

/** The same for a file of the manual: `docsPath("bot/web-console.md")`. */
export const docsPath = (file: string): string => packagePath(`docs/${file}`);
