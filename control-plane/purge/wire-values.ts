// The schemas of the values in events (event.ts), in messages about purges (wire.ts) and in commands to a hub.

import * as z from "zod";
import { REGION_IDS } from "../../config/runtime/geo/regions.ts";
import { epochMillis, millis } from "../../config/runtime/units.ts";

export const v1 = z.literal(1);
export const region = z.enum(REGION_IDS);
export const hubId = z.string().regex(/^[a-z-]{2,8}\.[a-z0-9]{4,16}$/);
export const counter = z.int().min(0);
export const dot = z.object({ hub: hubId, counter: counter.min(1) });
export const vector = z.record(hubId, counter);
export const instant = z.int().min(0).transform(epochMillis);
export const duration = z.int().min(0).transform(millis);
export const texts = z.array(z.string()).optional();
