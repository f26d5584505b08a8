import { InteractionResponseType } from "discord-api-types/v10";
import { z } from "zod";
import { topComponent } from "./components.ts";
import { choice } from "./fields.ts";
import { messageForm } from "./message-fields.ts";

/** The answer to an interaction; its type says what `data` must be. */
export const callbackForm = z.object({ type: z.enum(InteractionResponseType), data: z.unknown().optional() });

/** Suggestions are all strings, or all numbers. */
export const choicesForm = z.object({
  choices: z
    .array(choice)
    .max(25)
    .refine((choices) => new Set(choices.map(({ value }) => typeof value)).size <= 1, "Choices must have one type."),
});

/** A deferred answer shows no message, but one that it carries must be well formed. */
export const deferredForm = z.looseObject({
  ...messageForm.shape,
  components: z.array(topComponent).max(40).nullish(),
});
