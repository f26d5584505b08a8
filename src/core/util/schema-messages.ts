import type { z } from "zod";
import { joinWithOr } from "./format.ts";

const typeNames: Readonly<Record<string, string>> = {
  string: "text",
  number: "a number",
  int: "a whole number",
  boolean: "true or false",
  array: "a list",
};

/** Says what is wrong with a value in words for people, in lower case and without a full stop. It never repeats the value, which may be secret. */
export function describeSchemaIssue(issue: z.core.$ZodRawIssue): string {
  const subject = issue.path?.findLast((part) => typeof part === "string") ?? "the value";
  switch (issue.code) {
    case "invalid_type":
      if (issue.input === undefined) return `${subject} is missing`;
      return `${subject} must be ${typeNames[issue.expected] ?? "a section with keys"}`;
    case "invalid_value":
      return `${subject} must be ${joinWithOr(issue.values.map(String))}`;
    case "too_small":
      return `${subject} ${describeLimit(issue.origin, issue.inclusive === false ? "more than" : "at least", issue.minimum)}`;
    case "too_big":
      return `${subject} ${describeLimit(issue.origin, issue.inclusive === false ? "less than" : "at most", issue.maximum)}`;
    case "unrecognized_keys":
      return `there is no key ${joinWithOr(issue.keys)}`;
    case "invalid_key":
      return issue.issues[0]?.message ?? `${subject} is not a valid name`;
    case "invalid_format":
      return `${subject} is not ${issue.format === "url" ? "a valid URL" : "valid"}`;
    case "custom":
    case "invalid_element":
    case "invalid_union":
    case "not_multiple_of":
      return `${subject} is not valid`;
  }
}

function describeLimit(origin: string, relation: string, limit: number | bigint): string {
  const bound = `${relation} ${limit.toLocaleString("en-US")}`;
  if (origin === "string") return `must have ${bound} ${limit === 1 ? "character" : "characters"}`;
  return origin === "array" ? `must have ${bound} ${limit === 1 ? "entry" : "entries"}` : `must be ${bound}`;
}

/**
 * For `safeParse`, wherever its messages are shown to people. Zod's own messages are for programmers, and quote regular expressions.
 * A message that the schema declares still comes first.
 */
export const plainMessages = { error: describeSchemaIssue } as const;
