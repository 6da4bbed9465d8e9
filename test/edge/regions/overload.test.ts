// Three regions with limited capacity, and the edges of each region's clients. An overloaded region must not cost the
// others' clients anything: see rule 4 of edge/route/call-in-order.ts. A change that hands over requests has to pass
// this test first.

import { expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { EdgeIsolate } from "../../../edge/serve/edge-isolate.ts";
import type { EdgePorts } from "../../../edge/serve/edge-ports.ts";
import { fetchFromRegions } from "../../fixtures/edge-ports.ts";
import { CONFIG, ShardWorld } from "../../fixtures/shard-world.ts";
import { admittedOf } from "../request/arrival.ts";
import { shardHit } from "../tier/messages.ts";

const REGIONS = ["weur", "eeur", "enam"] as const satisfies readonly RegionId[];
/** Requests a second that a region can serve, and how many it queues before it refuses further ones. */
const CAPACITY = 200;
const QUEUE = 10;
const SECONDS = 30;
const { config } = new ShardWorld({ ...CONFIG, regions: { weur: {}, eeur: {}, enam: {} } });

/**
 * Sends requests from each region's clients at so many times a region's capacity. Returns the share that was refused.
 */
async function refusedAt(load: Readonly<Record<(typeof REGIONS)[number], number>>) {
  let now = epochMillis(1_000_000);
  const queued = new Map<RegionId, number>();
  const ports: Partial<EdgePorts> = {
    fetchFromShard: async ({ region }) => {
      const before = queued.get(region) ?? 0;
      if (before >= QUEUE) return { kind: "overloaded" };
      queued.set(region, before + 1);
      return shardHit({ requestAt: now, responseAt: now });
    },
  };
  const edges = REGIONS.map((region) => ({ region, isolate: new EdgeIsolate(() => now), sent: 0, refused: 0 }));
  const headers = new HeadersList();
  for (let tick = 1; tick <= SECONDS * 100; tick += 1) {
    now = epochMillis(now + 10);
    for (const [region, count] of queued) queued.set(region, Math.max(0, count - CAPACITY / 100));
    for (const edge of edges) {
      for (; edge.sent < (load[edge.region] * CAPACITY * tick) / 100; edge.sent += 1) {
        const admitted = admittedOf(config, "https://shop.example/a", { headers, region: edge.region });
        const serving = { admitted, method: "GET", headers, requestId: "r", arrivedAt: now };
        if ((await fetchFromRegions(edge.isolate, serving, ports)).kind === "refused") edge.refused += 1;
      }
    }
  }
  return Object.fromEntries(edges.map(({ region, refused, sent }) => [region, refused / sent]));
}

test("an overloaded region refuses its own clients, and no other region refuses any because of that", async () => {
  const refused = await refusedAt({ weur: 2, eeur: 0.97, enam: 0.97 });
  expect(refused).toEqual({ weur: expect.closeTo(0.5, 2), eeur: 0, enam: 0 });
});
