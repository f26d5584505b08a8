import { html, type TemplateResult } from "lit-html";
import { submitLine } from "./actions.ts";
import { getForm } from "./form.ts";
import { problemView } from "./form-view.ts";
import { model } from "./model.ts";

interface ButtonOptions {
  readonly style?: "plain" | "primary";
  /** Stays on this page instead of opening that of the run. */
  readonly stays?: boolean;
  readonly isDisabled?: boolean;
}

/** A button that runs a command. If the command is refused, the reason stands beside the button. */
export function commandButton(label: string, command: string, options: ButtonOptions = {}): TemplateResult {
  const { style = "plain", stays = false, isDisabled = false } = options;
  const form = getForm(`run-${encodeURIComponent(command)}`);
  return html`<div id=${form.id} class="actions">
    <button
      type="button"
      class=${style}
      ?disabled=${isDisabled || form.isBusy || model.link.kind !== "live"}
      @click=${() => submitLine(form, command, { stays })}
    >
      ${label}
    </button>
    ${problemView(form)}
  </div>`;
}
