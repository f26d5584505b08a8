import type { z } from "zod";

/** A few for each cluster of a large fleet. */
const maxRemembered = 500;

/**
 * Returns a function that parses stored JSON with a schema whose output is JSON, too. Each caller gets a value of its own, but a text
 * is validated only once: every step and check reads the same few, and validation takes several times as long as parsing.
 */
export function createJsonReader<T>(schema: z.ZodType<T>): (text: string) => T {
  const validated = new Map<string, string>();
  return (text) => {
    if (validated.size >= maxRemembered) validated.clear();
    const valid = validated.get(text) ?? JSON.stringify(schema.parse(JSON.parse(text)));
    validated.set(text, valid);
    return JSON.parse(valid) as T;
  };
}
