// A region's shards as they are written: their number, or a weight for each.

import * as z from "zod";

export const shardsSchema = z.union([
  z.int().min(1).max(256),
  z
    .array(z.number().min(0).max(100))
    .max(256)
    .refine(
      (weights) => weights.some((weight) => weight > 0),
      "must have a weight above 0: shards of weight 0 store nothing",
    ),
]);
