// The wording of errors whose schema has no message of its own.

import { expect, test } from "vitest";
import * as z from "zod";
import { readShape } from "../../../../config/runtime/text/read-shape.ts";

test.each<[message: string, schema: z.ZodType, value: unknown]>([
  ["must be 64 or less", z.int().max(64), 65],
  ["must be more than 0", z.number().positive(), 0],
  ["must be a whole number", z.int(), 1.5],
  ["must be a list of 1 or more", z.array(z.string()).min(1), []],
  ["is missing; it must be a text", z.object({ name: z.string() }), {}],
  ['must be one of "a", "b" or "none"', z.union([z.enum(["a", "b"]), z.literal("none")]), "c"],
  ['must be a date and time, such as "2026-12-01T08:00:00Z"', z.iso.datetime(), "yesterday"],
  ["at most a dozen", z.int().max(12, "at most a dozen"), 13],
])("an error reads: %s", (message, schema, value) => {
  expect(readShape(schema, value)).toMatchObject({ error: { issues: [{ message }] } });
});
