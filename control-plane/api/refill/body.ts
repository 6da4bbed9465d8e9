// The schemas for requesting a refill: a purge's member `refill`, and the body of `POST /v1/refills`.

import * as z from "zod";
import { LIMITS } from "../../../config/limits.ts";
import { parseDot } from "../../purge/vector.ts";

/**
 * The maximum number of purges that one refill may name. A client sends 100,000 URLs, its maximum, as 40 or more
 * purges.
 */
const REFILLED_PURGES = 100;

/** The number of URLs that a refill fetches. */
export const refillCountSchema = z.int().min(1).max(LIMITS.refillUrls);

export const refillBodySchema = z
  .strictObject({
    purges: z
      .array(z.string().refine((text) => parseDot(text) !== undefined, "must be the id of a purge's receipt"))
      .min(1)
      .max(REFILLED_PURGES)
      .meta({ description: "The ids of the purges, in the order in which they were made" }),
    refill: refillCountSchema.meta({ description: "How many of the most requested matching URLs are fetched" }),
  })
  .meta({ id: "RefillRequest", example: { purges: ["weur.k3x9a1.42"], refill: 200 } });
