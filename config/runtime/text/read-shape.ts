// Parses a foreign value by a schema without throwing. Zod reads the `length` of a value that should be a list or a
// text even if it is neither, and compares it: `{ "length": { "toString": 0 } }` cannot be converted to a number, and
// the comparison throws. Such a value is reported as invalid.

import * as z from "zod";
import { expectationOf } from "./expectation.ts";

export type ReadShape<Value> =
  { readonly success: true; readonly data: Value } | { readonly success: false; readonly error: z.ZodError };

/** The message for an error whose schema has none of its own. */
function describeIssue(issue: z.core.$ZodRawIssue): string | undefined {
  const expected = expectationOf(issue);
  return expected && `${issue.input === undefined ? "is missing; it " : ""}must be ${expected}`;
}

/** The parsed value, or its errors. Never throws, for any value. `word` may give an error another message. */
export function readShape<Schema extends z.ZodType>(
  schema: Schema,
  value: unknown,
  word?: z.core.$ZodErrorMap,
): ReadShape<z.output<Schema>> {
  try {
    return schema.safeParse(value, { error: (issue) => word?.(issue) ?? describeIssue(issue) });
  } catch (problem) {
    if (!(problem instanceof TypeError)) throw problem;
    const message = "has a member that cannot be read";
    return { success: false, error: new z.ZodError([{ code: "custom", path: [], message, input: value }]) };
  }
}
