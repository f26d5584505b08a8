import type { HealthState } from "#core/cards/drawing.ts";
import type { SvgBuilder } from "./svg.ts";
import type { Theme } from "./theme.ts";

/** Border styles that repeat the meaning of the icons. */
export const borders: Readonly<Record<HealthState, Readonly<Record<string, string | number>>>> = {
  fine: { "stroke-width": 1.5 },
  degraded: { "stroke-width": 3 },
  critical: { "stroke-width": 4 },
  split: { "stroke-width": 3, "stroke-dasharray": "14 3" },
  unknown: { "stroke-width": 2, "stroke-dasharray": "3 4" },
  down: { "stroke-width": 3 },
};

/** The word beside an icon. Pictures use the words of alerts, whose lesser severity is `warning`. */
export const nameCondition = (condition: HealthState): string => (condition === "degraded" ? "warning" : condition);

/** The colour of the border. */
export const borderColor = (condition: HealthState, { conditions, faint, ink }: Theme): string =>
  condition === "unknown" ? faint : condition === "down" ? ink : conditions[condition].fill;

/** Draws a status icon centred on a point: check mark, warning triangle, alarm disc, split diamond, question mark, cross. */
export function drawStatusIcon(svg: SvgBuilder, condition: HealthState, x: number, y: number, theme: Theme): void {
  const { fill, sign } = theme.conditions[condition];
  const edge = { stroke: theme.ink, "stroke-width": 1 };
  const line = { stroke: sign, "stroke-width": 2.5, "stroke-linecap": "round", "stroke-linejoin": "round" };
  switch (condition) {
    case "fine":
      svg.element("circle", { cx: x, cy: y, r: 11, fill });
      return svg.path(`M${x - 5} ${y}L${x - 1.5} ${y + 4}L${x + 5} ${y - 4}`, line);
    case "degraded":
      svg.path(`M${x} ${y - 12}L${x + 13} ${y + 10}H${x - 13}Z`, { ...edge, fill, "stroke-linejoin": "round" });
      return svg.path(`M${x} ${y - 4}V${y + 2}M${x} ${y + 6}V${y + 6.2}`, line);
    case "critical":
      svg.element("circle", { cx: x, cy: y, r: 12, fill, ...edge });
      return svg.path(`M${x} ${y - 6}V${y + 1}M${x} ${y + 6}V${y + 6.2}`, { ...line, "stroke-width": 3.5 });
    case "split":
      svg.path(`M${x - 2} ${y - 12}L${x - 14} ${y}L${x - 2} ${y + 12}Z`, { ...edge, fill });
      return svg.path(`M${x + 2} ${y - 12}L${x + 14} ${y}L${x + 2} ${y + 12}Z`, { ...edge, fill });
    case "unknown": {
      const square = { x: x - 11, y: y - 11, width: 22, height: 22 };
      svg.rect(square, { rx: 4, fill, stroke: theme.faint, "stroke-width": 1.5, "stroke-dasharray": "3 2" });
      return svg.text(x, y + 6, "?", { size: 17, weight: "bold", fill: sign, anchor: "middle" });
    }
    case "down":
      svg.path(
        `M${x - 5} ${y - 11}H${x + 5}L${x + 11} ${y - 5}V${y + 5}L${x + 5} ${y + 11}H${x - 5}L${x - 11} ${y + 5}V${y - 5}Z`,
        { fill },
      );
      return svg.path(`M${x - 4} ${y - 4}L${x + 4} ${y + 4}M${x + 4} ${y - 4}L${x - 4} ${y + 4}`, line);
  }
}

/** Draws a line through points, given as x, y, x, y, …, with an arrow head at the end. */
export function drawArrow(svg: SvgBuilder, points: readonly number[], color: string, dashed = false): void {
  const dash = dashed ? { "stroke-dasharray": "7 4" } : {};
  svg.path(`M${points.join(" ")}`, { stroke: color, "stroke-width": 2.5, "stroke-linejoin": "round", ...dash });
  const [fromX = 0, fromY = 0, x = 0, y = 0] = points.slice(-4);
  const length = Math.hypot(x - fromX, y - fromY) || 1;
  const dx = (x - fromX) / length;
  const dy = (y - fromY) / length;
  const bx = x - dx * 11;
  const by = y - dy * 11;
  svg.path(`M${x} ${y}L${bx - dy * 6} ${by + dx * 6}L${bx + dy * 6} ${by - dx * 6}Z`, { fill: color });
}
