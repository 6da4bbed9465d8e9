// The part of `GET /v1/config` from which the dashboard's map draws the path of a miss.

import * as z from "zod";
import { REGION_IDS } from "../../../config/runtime/geo/regions.ts";

const region = z.enum(REGION_IDS);

const pathSchema = z.strictObject({
  origin: z.string(),
  isRestricted: z.boolean().meta({ description: "Whether `residency` excludes some regions" }),
  regions: z
    .array(
      z.strictObject({
        region,
        shields: z
          .array(region)
          .meta({ description: "Tried in this order. If none responds, the region fetches from `servers`" }),
        servers: z
          .array(z.string())
          .meta({ description: "The origins that this region fetches from while they are healthy" }),
      }),
    )
    .meta({ description: "The regions that may serve these routes" }),
});

export const missPathsSchema = z
  .strictObject({
    paths: z.array(pathSchema).meta({ description: "One for each origin and residency of the routes that cache" }),
    omittedPaths: z.int().min(0),
    origins: z.array(
      z.strictObject({
        name: z.string(),
        place: z.strictObject({ latitude: z.number(), longitude: z.number() }).optional(),
        isPlaceAssumed: z.boolean().meta({ description: "Whether `place` is merely that of its `shield`" }),
      }),
    ),
  })
  .meta({ description: "Where misses go under the stable version. Only in the response to GET" });

export type MissPaths = z.output<typeof missPathsSchema>;
export type MissPath = z.output<typeof pathSchema>;
