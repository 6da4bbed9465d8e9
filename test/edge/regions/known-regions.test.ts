// What an edge knows of drained regions and distances is only a hint. If it is outdated, requests may take longer, but
// they never fail for that reason.

import { describe, expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import type { Admitted, AdmittedRequest, Arrival } from "../../../edge/request/admit.ts";
import { TRIP_MEASURED_MILLIS } from "../../../edge/route/round-trips.ts";
import { EdgeIsolate } from "../../../edge/serve/edge-isolate.ts";
import type { CallResult, UpstreamResponse } from "../../../edge/tier/tier.ts";
import { fetchFromRegions } from "../../fixtures/edge-ports.ts";
import { CONFIG, ShardWorld } from "../../fixtures/shard-world.ts";
import { admittedOf } from "../request/arrival.ts";

describe("round trips in production", () => {
  const { config } = new ShardWorld({ ...CONFIG, regions: { weur: {}, eeur: {}, enam: {} } });
  const fromParis = (overrides: Partial<Arrival> = {}): Admitted => {
    const place = { cf: { country: "FR", colo: "CDG" }, local: false, region: undefined };
    return admittedOf(config, "https://shop.example/a", { ...place, ...overrides });
  };

  /**
   * Sends a request each second for a minute. Each response takes `took`. The shard reports `spent` of that as its own
   * time. Returns the first region then.
   */
  async function firstAfter(
    took: number,
    spent: number,
    serving: Partial<AdmittedRequest> = {},
  ): Promise<RegionId | undefined> {
    let now = epochMillis(0);
    const edge = new EdgeIsolate(() => now);
    const request = async (): Promise<CallResult<UpstreamResponse>> => {
      const requestAt = now;
      now = epochMillis(now + took);
      const answered = { outcome: "hit", by: "shard" } as const;
      const meta = { v: 1, answered, cacheStatus: [], timings: { shard: millis(spent) } } as const;
      const response = { kind: "response", status: 200, headers: new HeadersList(), body: { kind: "none" } } as const;
      return { kind: "response", response: { ...response, meta, timings: {}, requestAt, responseAt: now } };
    };
    const admitted = fromParis();
    for (let count = 0; count <= TRIP_MEASURED_MILLIS / 1_000; count += 1) {
      now = epochMillis(now + 1_000);
      const edgeRequest = {
        admitted,
        method: "GET",
        headers: new HeadersList(),
        requestId: "r",
        arrivedAt: now,
        ...serving,
      };
      expect(await fetchFromRegions(edge, edgeRequest, { fetchFromShard: request })).toMatchObject({
        kind: "response",
      });
    }
    return edge.regions.choicesFor(admitted)[0]?.region;
  }

  test("are learned from responses: a region that is farther than expected is left for the next", async () => {
    expect(await firstAfter(10, 5)).toBe("weur");
    expect(await firstAfter(400, 5)).toBe("eeur");
  });

  test("leave out what the region spent on the response", async () => {
    expect(await firstAfter(400, 390)).toBe("weur");
  });

  test("are not learned from uploads, nor from requests that no client sent", async () => {
    expect(await firstAfter(400, 5, { method: "PUT", upload: "a stream" })).toBe("weur");
    expect(await firstAfter(400, 5, { admitted: { ...fromParis(), client: { scheme: "https" } } })).toBe("weur");
  });
});
