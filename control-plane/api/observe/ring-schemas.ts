// Schemas of a region's shards: as a client requests them, and as the API shows them.

import * as z from "zod";
import { shardsSchema } from "../../../config/schema/shard-weights.ts";

const weights = z.array(z.number());

export const shardsBodySchema = z
  .strictObject({ shards: shardsSchema.meta({ description: "Their number, or a weight for each" }) })
  .meta({ id: "ShardsRequest", example: { shards: 8 } });

export const ringSchema = z
  .strictObject({
    weights: weights.meta({ description: "One for each shard" }),
    next: weights.optional().meta({ description: "The weights that take effect within seconds" }),
    before: weights.optional().meta({
      description: "The weights before the last change, while responses move from their shards when they are requested",
    }),
    since: z.iso.datetime().meta({ description: "When the last step of a change was taken" }),
  })
  .meta({ description: "How the region's keys are divided among its shards" });
