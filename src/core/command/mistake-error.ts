import type { SuggestedCommand } from "./action.ts";
import { OpsError, type OpsErrorOptions } from "../util/errors.ts";
import type { Result } from "../run/playbook.ts";

interface MistakeOptions extends OpsErrorOptions {
  readonly next: readonly SuggestedCommand[];
  /** What the hint lists, for cards, which show it in place of the hint. */
  readonly table?: Result["table"];
}

/** A command that cannot be used as it was typed, and those that were probably meant. Chats offer them as buttons. */
export class MistakeError extends OpsError {
  override readonly next: readonly SuggestedCommand[];
  readonly table: Result["table"];

  constructor({ next, table, ...parts }: MistakeOptions) {
    super(parts);
    this.next = next;
    this.table = table;
  }
}
