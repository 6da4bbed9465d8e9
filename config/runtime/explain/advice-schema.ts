// The schemas and types of the advice on how to get more cache hits. advice.ts renders it as text.

import * as z from "zod";

const texts = z.array(z.string());

const adviceSchema = z.strictObject({
  kind: z.enum(["setting", "origin", "check"]).meta({
    description:
      "setting: change the configuration; origin: no setting helps, so change the origin's headers; check: find out more first",
  }),
  route: z.string(),
  /** In the words of `Cache-Status`. */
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
  /** The advice stops visitors from wrongly getting the shared page when their cookie should change it. */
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
    "Changes that would give hits, tried on recent misses. Absent if there are none, and for a token that is limited to hosts",
});

export type Advice = Readonly<z.output<typeof adviceSchema>>;
/** One step of the advice: a sentence, followed by lines of configuration or response headers. */
export type AdviceStep = Readonly<Advice["steps"][number]>;
/** Misses for which no TTL is advised, because caching them might do harm. `text` gives the reason as a clause. */
export type WithheldAdvice = Readonly<NonNullable<z.output<typeof withheldListSchema>>[number]>;
