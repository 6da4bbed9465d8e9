// A node's report about itself and its platform, for `GET /v1/diagnosis`. The platform's documentation does not cover
// all of this, so only a running deployment shows it.

import * as z from "zod";
import type { EpochMillis } from "../runtime/units.ts";

export const nodeInfoSchema = z.strictObject({
  version: z.string().optional().meta({ description: "The version of the script that it runs; absent locally" }),
  isolate: z.string().meta({ description: "Nodes with the same isolate share its memory" }),
  colo: z.string().optional().meta({ description: "The data centre that it runs in; absent if unknown" }),
  /** On the platform, the clock stands still until the next input or output. */
  clock: z.enum(["advances", "stands"]).meta({ description: "What its clock does during a computation" }),
  cacheApi: z.enum(["works", "fails"]).meta({ description: "Whether it finds what it put into the Cache API" }),
  cacheOverwrite: z.enum(["at-once", "late"]).optional().meta({
    description: "When it finds what it has overwritten in the Cache API; absent if that API fails",
  }),
  /** A measure of the processor's speed. */
  computationMillis: z.number().min(0).meta({ description: "How long a fixed computation took" }),
});

export type NodeInfo = Readonly<z.output<typeof nodeInfoSchema>>;

export interface NodeTime {
  readonly now: EpochMillis;
}
