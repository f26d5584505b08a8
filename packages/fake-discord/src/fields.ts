import { ChannelType } from "discord-api-types/v10";
import { z } from "zod";

/** Discord has this many languages. */
const maxLocales = 34;

/** An id: a decimal number of 64 bits, as a string. */
export const snowflake = z.string().regex(/^(?:0|[1-9]\d{0,19})$/);

export const url = z
  .string()
  .max(2048)
  .refine((text) => URL.canParse(text), {
    params: { code: "URL_TYPE_INVALID_URL" },
    message: "Not a well formed URL.",
  });

/** On the web, or a file of the same message. */
export const mediaUrl = url.regex(/^(?:https?|attachment):\/\/\S+$/);

export const emoji = z.looseObject({
  id: snowflake.nullish(),
  name: z.string().max(32),
  animated: z.boolean().nullish(),
});

/** Makes a list refuse a value that it already has. */
export function refuseDuplicates<T extends z.ZodType>(list: z.ZodArray<T>): z.ZodArray<T> {
  return list.refine((values) => new Set(values).size === values.length, {
    params: { code: "SET_TYPE_ALREADY_CONTAINS_VALUE" },
    message: "The set already contains this value",
  });
}

/** Selects and options cannot ask for media channels. */
const channelType = z.enum(ChannelType).refine((type) => type !== ChannelType.GuildMedia);
export const channelTypes = refuseDuplicates(z.array(channelType));

/** The optional translations of a text, by language. */
export function localize(text: z.ZodString): z.ZodOptional<z.ZodType<Record<string, string> | null>> {
  return z
    .record(z.string(), text)
    .refine((texts) => Object.keys(texts).length <= maxLocales, `Must have ${String(maxLocales)} or fewer languages.`)
    .nullish();
}

const choiceName = z.string().min(1).max(100);

/** A value that an option offers, or that the bot suggests while a person types. */
export const choice = z.object({
  name: choiceName,
  name_localizations: localize(choiceName),
  value: z.union([z.string().max(100), z.number()]),
});
