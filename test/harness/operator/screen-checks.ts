import type { Violation } from "./checks.ts";
import { formatFault, type StruckFault } from "./faults.ts";
import type { Screen } from "./screens.ts";
import type { Truth } from "./simulated-world.ts";

/** A disk that is 98 % full, or a database that is open to the internet. */
const isCritical = ({ fault, node }: StruckFault): boolean =>
  fault === "fill-disk" || (fault === "stray-rule" && node.startsWith("db"));

/**
 * Compares a screen with the real state.
 * @param noticeable the open faults that monitoring has had the time to find
 */
export function checkScreen(screen: Screen, truth: Truth, noticeable: readonly StruckFault[]): Violation[] {
  const { name, level, troubledNodes, isServed } = screen;
  const report = (code: Violation["code"], shown: string): Violation[] => [
    { code, detail: `${name} shows ${shown}; really: ${truth.wrong.join(", ") || "all is well"}` },
  ];

  if (truth.wrong.length === 0) {
    const shown = [
      ...(level === undefined || level === "healthy" ? [] : [`the cluster as ${level}`]),
      ...(troubledNodes ?? []).map((node) => `a problem on ${node}`),
      ...(isServed === false ? ["the site as down"] : []),
    ];
    return shown.length === 0 ? [] : report("screen_too_bad", shown.join(", "));
  }
  if (noticeable.length === 0) return [];

  const mustBeCritical = !truth.isServed || noticeable.some(isCritical);
  const isLevelTooGood = level === "healthy" || (mustBeCritical && level !== undefined && level !== "critical");
  const hidden = noticeable.filter(
    ({ fault, node }) => fault !== "lose-region" && troubledNodes !== undefined && !troubledNodes.includes(node),
  );
  const shown = [
    ...(isLevelTooGood ? [`the cluster as ${level}`] : []),
    ...hidden.map((fault) => `nothing of ${formatFault(fault)}`),
    ...(isServed === true && !truth.isServed ? ["the site as up"] : []),
  ];
  return shown.length === 0 ? [] : report("screen_too_good", shown.join(", "));
}
