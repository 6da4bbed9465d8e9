// Schemas of the advice on how to get more cache hits. config/runtime/explain/advice.ts has the matching type and
// texts.

import * as z from "zod";

const texts = z.array(z.string());

const adviceSchema = z.strictObject({
  kind: z.enum(["setting", "origin", "check"]).meta({
    description:
      "setting: change the configuration; origin: no setting helps, so change the origin's headers; check: find out more first",
  }),
  route: z.string(),
  causes: texts.meta({ description: "Why the requests have missed" }),
  paths: texts.meta({ description: "The paths that it is about, the most requested first" }),
  pathCount: z.int().min(1),
  finding: z.string(),
  steps: z
    .array(z.strictObject({ text: z.string(), lines: texts }))
    .meta({ description: "What to do, and the lines to copy" }),
  share: z.number().min(0).max(1).meta({
    description: "Of all observed requests, those that would become hits. For a check, those that miss so",
  }),
  isUpperBound: z
    .boolean()
    .optional()
    .meta({ description: "The share may be lower, for example because members have been counted as guests" }),
  preventsWrongPages: z.boolean().optional().meta({ description: "It wins no hits, and comes first" }),
  renewsPages: z.boolean().optional().meta({ description: "It wins no hits, but makes pages new after an edit" }),
  price: z.string().optional().meta({ description: "What you accept by following it" }),
  withheld: texts.optional().meta({ description: "The headers that visitors sent, and refused fills did not" }),
});

export const withheldListSchema = z
  .array(
    z.strictObject({
      reason: z.string().meta({ description: "A stable word" }),
      text: z.string(),
      paths: texts,
      pathCount: z.int().min(1),
      share: z.number().min(0).max(1).meta({ description: "Of all observed requests" }),
    }),
  )
  .optional()
  .meta({
    description: "Frequent misses that get no advice, because a TTL might do harm. Absent if there are none",
  });

export const adviceListSchema = z.array(adviceSchema).optional().meta({
  description:
    "Changes that would give hits, tried on the misses of the last ten to twenty minutes. Absent if there are none, and for a token that is limited to hosts",
});
