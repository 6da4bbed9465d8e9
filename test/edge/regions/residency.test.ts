// Residency is never traded for availability: whatever has happened to the regions before, a request on a route with
// `residency` reaches no other region. That applies to the edge's requests and leases, and to a shard's requests for
// its shield.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { CONTINENTS } from "../../../config/runtime/geo/continents.ts";
import { countryCodes } from "../../../config/runtime/geo/country-places.ts";
import { REGION_IDS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { type EpochMillis, epochMillis, millis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { cacheKey } from "../../../edge/request/cache-key.ts";
import { contextOf } from "../../../edge/request/context.ts";
import { RegionHealth } from "../../../edge/route/region-health.ts";
import { EdgeIsolate } from "../../../edge/serve/edge-isolate.ts";
import type { EdgePorts } from "../../../edge/serve/edge-ports.ts";
import { ShieldClient } from "../../../edge/shard/upstream/shield-client.ts";
import type { CallResult, UpstreamResponse } from "../../../edge/tier/tier.ts";
import { edgePorts, serveAt } from "../../fixtures/edge-ports.ts";
import { admittedOf, validConfig } from "../request/arrival.ts";
import { shardHit } from "../tier/messages.ts";

const STATES = ["live", "slow", "lost", "full-disk", "overloaded", "breaks-off", "other-release"] as const;
type State = (typeof STATES)[number];

/** States in which a region can serve nobody for now, but later. */
const UNAVAILABLE: readonly State[] = ["lost", "full-disk", "overloaded"];

const regions = (minLength: number) => fc.uniqueArray(fc.constantFrom(...REGION_IDS), { minLength });
const step = fc.record({
  states: fc.array(fc.constantFrom(...STATES), { minLength: REGION_IDS.length, maxLength: REGION_IDS.length }),
  /** What the next response reports as drained. */
  drained: regions(0),
  from: fc.constantFrom(...countryCodes()),
  method: fc.constantFrom("GET", "GET", "GET", "POST"),
  later: fc.integer({ min: 0, max: 40_000 }),
});
const history = fc
  .record({ configured: regions(1), steps: fc.array(step, { minLength: 1, maxLength: 12 }) })
  .chain(({ configured, steps }) =>
    fc.record({
      configured: fc.constant(configured),
      steps: fc.constant(steps),
      residency: fc.subarray(configured, { minLength: 1 }),
      preferred: fc.constantFrom(...CONTINENTS),
      shield: fc.constantFrom(...configured),
    }),
  );

test("a request reaches no region outside its route's residency, and gets a 503 if all others are unavailable", async () => {
  await fc.assert(
    fc.property(history, async ({ configured, steps, residency, preferred, shield }) => {
      const config = validConfig({
        origins: { shop: { url: "http://origin.test", shield } },
        regions: Object.fromEntries(configured.map((region) => [region, {}])),
        routes: [{ name: "bound", origin: "shop", residency, prefer: { [preferred]: residency.slice(0, 1) } }],
      });
      let now: EpochMillis = epochMillis(1_000_000);
      const health = new RegionHealth();
      const edge = new EdgeIsolate(() => now, { health });
      const reached = new Set<RegionId>();
      for (const { states, drained, from, method, later } of steps) {
        now = epochMillis(now + later);
        const stateOf = (region: RegionId): State => states[REGION_IDS.indexOf(region)] ?? expect.unreachable();
        const fetchFromShard = async ({
          region,
        }: {
          readonly region: RegionId;
        }): Promise<CallResult<UpstreamResponse>> => {
          reached.add(region);
          const requestAt = now;
          now = epochMillis(now + (stateOf(region) === "slow" ? 2_000 : 20));
          return replyOf(stateOf(region), { requestAt, responseAt: now });
        };
        const isAlive: EdgePorts["isAlive"] = async ({ region }) => {
          reached.add(region);
          return stateOf(region) !== "lost";
        };
        const headers = HeadersList.from([["meridian-from", from]]);
        const arrival = { method, url: "http://shop.test/a", headers, config, local: true, region: configured[0] };
        const admitted = admittedOf(config, arrival.url, arrival);
        const serving = { admitted, method, headers, requestId: "r", arrivedAt: now };
        const open = edge.regions.choicesFor(admitted).map(({ region }) => region);
        const ports = edgePorts(config, configured[0] ?? expect.unreachable(), {
          isAlive,
          fetchFromShard,
          renewLease: async ({ region }) => void reached.add(region),
        });
        const reply = await serveAt(edge, ports, arrival);
        if (open.every((region) => UNAVAILABLE.includes(stateOf(region)))) {
          expect(reply).toMatchObject({ kind: "refused", status: method === "GET" ? 503 : expect.any(Number) });
        }
        edge.regions.learnDrained(drained);

        // A shard of an allowed region, which shares what its isolate knows of the others.
        const shard = new ShieldClient(
          {
            config,
            region: residency[0] ?? expect.unreachable(),
            now: () => now,
            deltaSince: () => ({ v: 1, vector: {}, records: [] }) as never,
            apply: async () => "applied",
            isAlive,
            request: fetchFromShard,
            origin: async () => ({ kind: "failure", status: 502, code: "x", detail: "", proxyError: "x" }),
          },
          health,
        );
        const keyed = cacheKey({ url: admitted.url, headers, country: undefined }, admitted.route);
        const context = contextOf(serving, "", millis(1_000));
        await shard.fetch({ method, headers, keyed, context, vector: {} });
      }
      expect([...reached].filter((region) => !residency.includes(region))).toEqual([]);
    }),
  );
});

function replyOf(
  state: State,
  times: Pick<UpstreamResponse, "requestAt" | "responseAt">,
): CallResult<UpstreamResponse> {
  switch (state) {
    case "live":
    case "slow":
      return shardHit(times);
    case "lost":
      return { kind: "lost" };
    case "full-disk":
      return { kind: "lost", storage: true };
    case "breaks-off":
      return { kind: "refused" };
    default:
      return { kind: state };
  }
}
