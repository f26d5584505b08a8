import type { Card } from "../core/cards/card.ts";
import type { PageState } from "../core/command/web-protocol.ts";
import type { ConnectionState } from "./event-stream.ts";

/** The state of the page. Call `requestRender` after changing it. */
export const model = {
  state: null as PageState | null,
  link: { kind: "connecting" } as ConnectionState,
  /** Milliseconds by which the bot's clock is ahead. */
  skew: 0,
  /** The answer to the last command or button. */
  answer: null as Card | null,
};

let renderPage = (): void => undefined;
let isRequested = false;

/** Sets the function that renders the page. */
export function setRenderer(render: () => void): void {
  renderPage = render;
}

/** Renders the page soon, once for several calls. */
export function requestRender(): void {
  if (isRequested) return;
  isRequested = true;
  queueMicrotask(() => {
    isRequested = false;
    renderPage();
  });
}

/** Milliseconds since 1970 by the bot's clock. */
export const now = (): number => Date.now() + model.skew;
