import { namesOf } from "./names.ts";

/** Whether a file, by its path in the repository, is a page for users. */
export const isUserPage = (path: string): boolean =>
  /^(README|docs\/[\w/-]+)\.md$/.test(path) && !path.endsWith("/architecture.md");

/** What Markdown shows as code, a line for each span. */
export const readCode = (markdown: string): string => markdown.match(/^ *```.*?^ *```$|`[^`]+`/gms)?.join("\n") ?? "";

/** Whether code has a name, and not only as a part of a longer one. */
export const hasName = (code: string, name: string): boolean =>
  new RegExp(`(?<![\\w-])${RegExp.escape(name)}(?![\\w-]|:\\w)`).test(code);

/** Returns whether the user pages, by their paths, show an entry. */
export function createIsShown(pages: ReadonlyMap<string, string>): (entry: string) => boolean {
  const code = [...pages.values()].map(readCode).join("\n");
  const extending = readCode([...pages].find(([path]) => path.endsWith("/extending.md"))?.[1] ?? "");
  const metricPrefixes = code.match(/\bnonet_\w+(?=\*)/g) ?? [];
  const shownNames = new Map<string, boolean>();
  const shows = (name: string) => shownNames.getOrInsertComputed(name, () => hasName(code, name));
  return (entry) => {
    const [first, ...rest] = namesOf(entry);
    if (first === undefined) return false;
    switch (entry.split(" ", 1)[0] ?? "") {
      // The reference pages are generated from these.
      case "command":
      case "config":
      case "variable":
        return true;
      case "export":
        return hasName(extending, first);
      case "script":
        return shows(`npm run ${first}`) || shows(`npm ${first}`);
      case "metric":
        return (shows(first) || metricPrefixes.some((prefix) => first.startsWith(prefix))) && rest.every(shows);
      case "route":
        return first === "/" || shows(first.replace(/\/:.*/, ""));
      case "json":
        return rest.every(shows);
      default:
        return [first, ...rest].every(shows);
    }
  };
}
