// Describes a region's shards for `status` and `region shards`.

import type { z } from "zod";
import { formatPlural } from "../../../config/runtime/text/wording.ts";
import { weightsOf } from "../../../config/schema/places.ts";
import type { regionSchema } from "../../api/schemas.ts";

export type ReportedRegion = z.output<typeof regionSchema>;

export const weightsIn = ({ ring, shards }: ReportedRegion): readonly number[] => ring?.weights ?? weightsOf(shards);

/** `4 shards`, or `3 shards (weights 1,1,2)`. */
export function namedShards(weights: readonly number[]): string {
  const count = formatPlural(weights.length, "shard");
  return weights.every((weight) => weight === 1) ? count : `${count} (weights ${weights.join()})`;
}

/** A sentence on how many shards a region has, with any pending or recent change. */
export function ringText(region: ReportedRegion): string {
  const { id, ring } = region;
  const now = `${id} has ${namedShards(weightsIn(region))}`;
  if (ring?.next !== undefined) return `${now}, and ${namedShards(ring.next)} within seconds.`;
  if (ring?.before === undefined) return `${now}.`;
  return `${now}. Before ${ring.since} it had ${namedShards(ring.before)}, whose responses move when they are requested.`;
}
