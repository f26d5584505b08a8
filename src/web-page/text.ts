import { html, type TemplateResult } from "lit-html";
import type { Text, Span } from "../core/util/text.ts";

/** A text with its times in the time zone of the browser, as chats show them. */
export function renderText(text: Text): string | (string | TemplateResult)[] {
  return typeof text === "string" ? text : text.richText.map(renderPart);
}

function renderPart(part: string | Span): string | TemplateResult {
  if (typeof part === "string") return part;
  if (part.kind !== "time")
    return part.kind === "command" ? html`<code>${part.text}</code>` : html`<strong>${part.text}</strong>`;
  const at = new Date(part.at);
  const time = at.toLocaleTimeString("en-GB", { timeStyle: part.hasSeconds ? "medium" : "short" });
  const local = part.hasDate ? `${at.toLocaleDateString("sv-SE")} ${time}` : time;
  return html`<time datetime=${at.toISOString()} title=${part.text}>${local}</time>`;
}
