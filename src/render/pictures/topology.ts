import type { Role } from "#core/cluster/cluster.ts";
import type { TopologyDrawing, TopologyFlow } from "#core/cards/drawing.ts";
import { borderColor, borders, drawArrow, drawStatusIcon, nameCondition } from "./status-icons.ts";
import { SvgBuilder } from "./svg.ts";
import {
  nodeBadges,
  layoutTopology,
  lineHeight,
  titles,
  maxTroubleLength,
  verdictY,
  type Group,
  type TopologyLayout,
} from "./topology-layout.ts";
import type { Theme } from "./theme.ts";
import { formatFlows, formatFlowPorts } from "./topology-alt-text.ts";
import { utcMoment } from "./scale.ts";

/** Renders a cluster as SVG: data centres, nodes with their health and active resources, and allowed traffic. */
export function topologySvg(drawing: TopologyDrawing, theme: Theme): string {
  const layout = layoutTopology(drawing);
  const svg = new SvgBuilder();
  drawHeader(svg, drawing, layout, theme);
  drawPlaces(svg, drawing, layout, theme);
  drawPublic(svg, drawing, layout, theme);
  for (const group of layout.groups) drawGroup(svg, drawing, group, theme);
  drawTiers(svg, drawing, layout, theme);
  return svg.svg(layout.width, layout.height, theme.page);
}

function drawHeader(svg: SvgBuilder, drawing: TopologyDrawing, { width, verdict }: TopologyLayout, theme: Theme): void {
  svg.text(20, 46, `Cluster ${drawing.cluster}`, { size: 26, weight: "bold", fill: theme.ink }, width - 240);
  svg.text(width - 20, 44, utcMoment(drawing.at), { size: 15, fill: theme.faint, anchor: "end" });
  drawStatusIcon(svg, drawing.condition, 34, verdictY - 6, theme);
  for (const [at, line] of verdict.entries()) {
    svg.text(56, verdictY + at * lineHeight, line, { size: 16, fill: theme.ink });
  }
}

function drawPlaces(svg: SvgBuilder, { vlan }: TopologyDrawing, layout: TopologyLayout, theme: Theme): void {
  for (const { name, box } of layout.places) {
    svg.rect(box, { rx: 12, fill: theme.panel, stroke: theme.rule, "stroke-width": 1.5 });
    svg.text(box.x + 14, box.y + 24, `Data centre ${name}`, { size: 15, weight: "bold", fill: theme.faint }, 280);
  }
  const { x, y } = layout.vlan;
  svg.rect(layout.vlan, { rx: 10, fill: "none", stroke: theme.vlan, "stroke-width": 2, "stroke-dasharray": "7 4" });
  svg.text(x + 14, y + 24, `VLAN ${vlan}`, { size: 15, weight: "bold", fill: theme.vlan }, 220);
}

/** Draws the internet, the public network, and the traffic of the admin node. */
function drawPublic(svg: SvgBuilder, drawing: TopologyDrawing, layout: TopologyLayout, theme: Theme): void {
  const { internet, publicBar, groups, width } = layout;
  const bold = { size: 15, weight: "bold", fill: theme.ink } as const;
  const middle = internet.x + internet.width / 2;
  const admin = groups.find(({ role }) => role === "admin");
  if (admin === undefined) return;
  const adminY = admin.box.y + admin.box.height / 2 + 8;
  const adminRight = admin.box.x + admin.box.width;
  svg.path(`M${middle} ${publicBar.y}H${publicBar.railX}V${adminY}`, {
    stroke: theme.public,
    "stroke-width": 5,
    "stroke-linejoin": "round",
  });
  svg.rect(internet, { rx: 18, fill: theme.card, stroke: theme.public, "stroke-width": 2.5 });
  svg.text(middle, internet.y + 24, "Internet", { size: 16, weight: "bold", fill: theme.ink, anchor: "middle" });
  svg.text(width - 30, publicBar.y - 10, "public network", { ...bold, fill: theme.public, anchor: "end" });
  const [lb] = groups;
  if (lb !== undefined) {
    drawArrow(svg, [middle, internet.y + internet.height, middle, lb.box.y - 1], theme.public);
    svg.text(middle + 12, lb.box.y - 12, portsOf(drawing, "internet", "lb"), bold);
  }
  drawAdminAccess(svg, drawing, layout, theme);
  drawArrow(svg, [publicBar.railX, adminY, adminRight + 1, adminY], theme.public);
  const room = publicBar.railX - adminRight - 40;
  for (const [line, text] of otherFlows(drawing).entries()) {
    const y = line === 0 ? adminY - 12 : adminY + 2 + line * 22;
    svg.text(adminRight + 24, y, text, { size: 15, fill: theme.ink }, room);
  }
}

/** Draws arrows from the public network to each group that the admin node accesses; from below if groups share a row. */
function drawAdminAccess(
  svg: SvgBuilder,
  { flows }: TopologyDrawing,
  { groups, publicBar: { railX }, vlan }: TopologyLayout,
  theme: Theme,
): void {
  const accessed = groups.filter(({ role }) =>
    flows.some(({ from, to }) => from === "admin" && to === role && role !== "admin"),
  );
  for (const { role, box } of accessed) {
    const sharesRow = groups.some((other) => other.role !== role && other.box.y === box.y);
    const y = box.y + box.height / 2;
    const below = vlan.y + vlan.height - 14;
    const x = box.x + box.width / 2;
    const points = sharesRow
      ? [railX, below, x, below, x, box.y + box.height + 1]
      : [railX, y, box.x + box.width + 1, y];
    drawArrow(svg, points, theme.public);
  }
}

function drawGroup(
  svg: SvgBuilder,
  { duties: assignments, flows }: TopologyDrawing,
  { role, box, nodes, troubles }: Group,
  theme: Theme,
): void {
  svg.rect(box, { rx: 9, fill: theme.panel, stroke: theme.rule, "stroke-width": 1.5 });
  svg.text(box.x + 12, box.y + 22, titles[role], { size: 15, weight: "bold", fill: theme.ink });
  const peers = formatFlowPorts(flows.filter(({ from, to }) => from === role && to === role));
  const faint = { size: 14, fill: theme.faint, anchor: "end" } as const;
  if (peers !== "") svg.text(box.x + box.width - 12, box.y + 22, `↔ ${peers}`, faint, box.width - 130);
  for (const [at, line] of troubles.entries()) {
    svg.text(box.x + 12, box.y + 43 + at * 21, line, { size: maxTroubleLength, fill: theme.ink }, box.width - 24);
  }
  for (const { node, box: at } of nodes) {
    const { condition, name } = node;
    const { tint } = theme.conditions[condition];
    svg.rect(at, { rx: 7, fill: tint, stroke: borderColor(condition, theme), ...borders[condition] });
    drawStatusIcon(svg, condition, at.x + 23, at.y + 31, theme);
    svg.text(at.x + 46, at.y + 28, name, { size: 17, weight: "bold", fill: theme.ink }, at.width - 54);
    svg.text(at.x + 46, at.y + 48, nameCondition(condition), { size: 15, fill: theme.ink }, at.width - 54);
    for (const [index, assignment] of nodeBadges(node, assignments).entries()) {
      const badge = { x: at.x + 8, y: at.y + 61 + index * 26, width: at.width - 16, height: 22 };
      const { condition: health, badge: name } = assignment;
      const colors = health === "fine" ? { fill: theme.badge, sign: theme.onBadge } : theme.conditions[health];
      const style = { size: 14, weight: "bold", fill: colors.sign, anchor: "middle" } as const;
      const text = health === "unknown" ? `${name} ?` : name;
      svg.rect(badge, { rx: 11, fill: colors.fill });
      svg.text(badge.x + badge.width / 2, badge.y + 16, text, style, badge.width - 10);
    }
  }
}

/** Draws the traffic from each tier to the one below. */
function drawTiers(svg: SvgBuilder, drawing: TopologyDrawing, { groups }: TopologyLayout, theme: Theme): void {
  for (const { from, to, network } of drawing.flows) {
    const upper = groups.find(({ role }) => role === from);
    const lower = groups.find(({ role }) => role === to);
    if (upper === undefined || lower === undefined || !isTier({ from, to })) continue;
    const x = lower.box.x + lower.box.width / 2;
    const start = Math.min(Math.max(x, upper.box.x + 40), upper.box.x + upper.box.width - 40);
    const top = upper.box.y + upper.box.height;
    const bottom = lower.box.y;
    const bend = top + 16;
    const points = start === x ? [x, top, x, bottom - 1] : [start, top, start, bend, x, bend, x, bottom - 1];
    drawArrow(svg, points, theme[network], network === "vlan");
    svg.text(x + 12, bottom - 10, portsOf(drawing, from, to), { size: 15, weight: "bold", fill: theme.ink });
  }
}

/** Whether traffic goes from one tier to the next. */
const isTier = ({ from, to }: Pick<TopologyFlow, "from" | "to">): boolean =>
  (from === "lb" && to === "web") || (from === "web" && (to === "db" || to === "nfs"));

const portsOf = ({ flows }: TopologyDrawing, from: TopologyFlow["from"], to: Role): string =>
  formatFlowPorts(flows.filter((flow) => flow.from === from && flow.to === to));

/** Traffic without an arrow of its own, as text. */
const otherFlows = ({ flows }: TopologyDrawing): string[] =>
  formatFlows(flows.filter((flow) => flow.from !== "internet" && !isTier(flow)));
