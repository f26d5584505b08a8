import type { HealthState } from "#core/cards/drawing.ts";

/**
 * Colours of a picture, with its own background, so that it is readable in dark and light chats. Health states have the
 * colours of Okabe and Ito, which people with colour vision deficiency can distinguish; shape, pattern and text repeat
 * their meaning.
 */
export interface Theme {
  readonly page: string;
  /** Background of boxes on the page, and of boxes within those. */
  readonly panel: string;
  readonly card: string;
  readonly ink: string;
  /** Less important text. */
  readonly faint: string;
  readonly rule: string;
  readonly public: string;
  readonly vlan: string;
  /** A completed step. */
  readonly bar: string;
  /** Background and text of the resources that are active on a node. */
  readonly badge: string;
  readonly onBadge: string;
  readonly conditions: Readonly<Record<HealthState, ConditionColors>>;
  /** Lines of a plot, in order. */
  readonly lines: readonly string[];
}

/** `fill` and `sign` colour the status icon and its symbol, `tint` is the background of the node's box. */
interface ConditionColors {
  readonly fill: string;
  readonly sign: string;
  readonly tint: string;
}

/** Slack's default is light, Discord's is dark. */
export const themes = {
  light: {
    page: "#ffffff",
    panel: "#f4f6f8",
    card: "#ffffff",
    ink: "#1b1f24",
    faint: "#525a66",
    rule: "#c3c9d1",
    public: "#0072b2",
    vlan: "#994f88",
    bar: "#c3e8dc",
    badge: "#0a4f7a",
    onBadge: "#ffffff",
    conditions: {
      fine: { fill: "#009e73", sign: "#ffffff", tint: "#ffffff" },
      degraded: { fill: "#e69f00", sign: "#1b1f24", tint: "#fff4db" },
      critical: { fill: "#c1121f", sign: "#ffffff", tint: "#ffe0e0" },
      split: { fill: "#d55e00", sign: "#000000", tint: "#ffe6d6" },
      unknown: { fill: "#e4e7eb", sign: "#1b1f24", tint: "#eceff2" },
      down: { fill: "#1b1f24", sign: "#ffffff", tint: "#dde1e6" },
    },
    lines: ["#0072b2", "#d55e00", "#009e73", "#994f88"],
  },
  dark: {
    page: "#1c1f26",
    panel: "#262b34",
    card: "#313743",
    ink: "#f1f3f6",
    faint: "#b9c1cc",
    rule: "#566071",
    public: "#56b4e9",
    vlan: "#e0a3c4",
    bar: "#14614b",
    badge: "#9ad4f5",
    onBadge: "#11151b",
    conditions: {
      fine: { fill: "#2fc99b", sign: "#11151b", tint: "#313743" },
      degraded: { fill: "#f0b840", sign: "#11151b", tint: "#4a3d1c" },
      critical: { fill: "#ff7b7b", sign: "#11151b", tint: "#5a2226" },
      split: { fill: "#ff8a3d", sign: "#11151b", tint: "#57301a" },
      unknown: { fill: "#596373", sign: "#ffffff", tint: "#262b34" },
      down: { fill: "#f1f3f6", sign: "#11151b", tint: "#11151b" },
    },
    lines: ["#56b4e9", "#ff8a3d", "#2fc99b", "#e0a3c4"],
  },
} as const satisfies Record<string, Theme>;

export type ThemeName = keyof typeof themes;
