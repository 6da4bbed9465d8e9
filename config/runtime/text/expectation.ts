// What a value must be, in the words of all messages about a configuration, a request to the API or a saved file. The
// schema library's own wording ("Too big: expected number to be <=64") is for programmers.

import type { z } from "zod";

const TYPES: Readonly<Record<string, string>> = {
  array: "a list [...]",
  boolean: "true or false",
  int: "a whole number",
  number: "a number",
  object: "an object {...}",
  record: "an object {...}",
  string: "a text",
};

const FORMATS: Readonly<Record<string, string>> = {
  datetime: 'a date and time, such as "2026-12-01T08:00:00Z"',
  url: 'an http or https URL, such as "https://origin.example"',
};

/**
 * The words that follow "must be" in the message for a validation error, such as "a whole number". Undefined if only
 * the schema can describe the error, as with a pattern.
 */
export function expectationOf(issue: z.core.$ZodIssue | z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case "invalid_type":
      return TYPES[issue.expected] ?? issue.expected;
    case "invalid_value": {
      const values = issue.values.map((value) => JSON.stringify(value));
      return values.length === 1 ? `${values[0]}` : `one of ${values.join(", ")}`;
    }
    case "too_small":
      return sized(issue.origin, issue.inclusive === false ? `more than ${issue.minimum}` : `${issue.minimum} or more`);
    case "too_big":
      return sized(issue.origin, issue.inclusive === false ? `less than ${issue.maximum}` : `${issue.maximum} or less`);
    case "invalid_format":
      return FORMATS[issue.format];
    case "invalid_union": {
      const each = issue.errors.map(([first]) => (first?.path.length === 0 ? expectationOf(first) : undefined));
      return each.length === 0 || each.includes(undefined) ? undefined : [...new Set(each)].join(" or ");
    }
    default:
      return undefined;
  }
}

function sized(origin: string, amount: string): string {
  if (origin === "array") return `a list of ${amount}`;
  return origin === "string" ? `a text of ${amount} characters` : amount;
}
