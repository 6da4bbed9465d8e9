// The part of `GET /v1/stats` that shows whether a region's caches are large enough.

import * as z from "zod";

const count = z.number().min(0);

const evictionsSchema = z.strictObject({
  evictedFresh: count.meta({ description: "Responses evicted for room while they were fresh" }),
  evictedExpired: count.meta({ description: "Responses evicted for room after their TTL or a soft purge" }),
  refused: count.meta({ description: "New responses that were not stored for lack of room" }),
});

const evictionFields = {
  total: evictionsSchema.meta({ description: "Since the region's `since`" }),
  recent: evictionsSchema.meta({ description: "In the last ten to fifteen minutes" }),
};

const shardCacheSchema = z.strictObject({
  usedBytes: count.optional().meta({ description: "Absent, like `capacityBytes`, if the shard has not reported it" }),
  capacityBytes: count.optional(),
  ...evictionFields,
});

export const cachesSchema = z.strictObject({
  shards: z
    .array(
      z.strictObject({
        shard: z.int().min(0),
        entries: count.meta({ description: "The shard's own responses in memory" }),
        entryBytes: count.meta({ description: "Their bodies" }),
        memory: shardCacheSchema.meta({
          description: "Its bytes are those of the shard's isolate. Shards may share one, so do not add them up",
        }),
        disk: shardCacheSchema.optional().meta({ description: "Absent without a disk cache" }),
      }),
    )
    .meta({ description: "The shards that have reported, by index. One that has left the ring may be among them" }),
  edge: z.strictObject(evictionFields).meta({ description: "The memory of all edges, for this region's responses" }),
});

export type RegionCaches = z.output<typeof cachesSchema>;
export type ShardCache = z.output<typeof shardCacheSchema>;
export type Evictions = z.output<typeof evictionsSchema>;
