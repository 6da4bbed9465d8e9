// Routes and origins change while the CDN serves, without a deployment: a bad version ends in the region that tries it,
// a good one reaches all, and every region responds all the time.

import { afterAll, beforeAll, expect, test, vi } from "vitest";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { ConfigState } from "../../control-plane/api/rollout/schemas.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

const REGIONS: readonly RegionId[] = ["weur", "enam", "apac"];

/** Pages exist below `/shop`, and below `/old` no more. Each response names the query that the origin got. */
const origin = await serve((request, response) => {
  const url = new URL(request.url ?? "", "http://origin");
  const isThere = url.pathname.startsWith("/shop") || url.pathname.startsWith("/eu");
  response.writeHead(isThere ? 200 : 404, { "cache-control": "max-age=600" }).end(`${url.pathname}${url.search}`);
});

let cdn: Running;
let settings: { origins: object; routes: { name: string; origin: string }[] };

beforeAll(async () => {
  settings = { origins: { shop: { url: origin.url, shield: "enam" } }, routes: [{ name: "pages", origin: "shop" }] };
  cdn = await startCdn({
    input: { ...(settings as never as { origins: never; routes: never }), regions: { weur: {}, enam: {}, apac: {} } },
  });
});
afterAll(() => cdn?.end());

const get = (region: RegionId, path: string) => cdn.request(`${cdn.cluster.edges[region]}${path}`);

const stateNow = async () => (await cdn.api("/v1/config")).json as ConfigState;

/**
 * Clients in all regions request pages until `until` holds, and see no error except in the region that tries a version.
 */
async function serveUntil(until: (state: ConfigState) => boolean, path: string): Promise<ConfigState> {
  const tried = (await stateNow()).trial?.region;
  // Collected, because a failed assertion inside the wait would only start another round.
  const statuses = new Set<number>();
  const reached = await vi.waitFor(
    async () => {
      for (const region of REGIONS) {
        const responses = await Promise.all([1, 2, 3].map((page) => get(region, `${path}/${page}?a=${page}`)));
        if (region !== tried) for (const { status } of responses) statuses.add(status);
      }
      const state = await stateNow();
      expect(until(state)).toBe(true);
      return state;
    },
    { timeout: 60_000, interval: 100 },
  );
  expect(statuses).toEqual(new Set([200]));
  return reached;
}

const apply = (routes: object[], how: object = {}) =>
  cdn.api("/v1/config/versions", { ...settings, routes, trialSeconds: 5, canary: "weur", ...how });

const isEverywhere = ({ regions, trial: canary }: ConfigState): boolean =>
  canary === undefined &&
  regions.every(({ state, version }) => state === "in-force" && version === regions[0]?.version);

test("a bad route is tried in one region, found bad there, and rolled back by itself", async () => {
  await serveUntil(isEverywhere, "/shop");
  const bad = { name: "pages", origin: "shop", actions: { rewrite: [{ from: "/shop/*", to: "/old/*" }] } };
  const applied = await apply([bad]);
  expect(applied.json).toMatchObject({ version: "0", trial: { region: "weur" } });
  expect(applied.status).toBe(202);
  const state = await serveUntil(isEverywhere, "/shop");
  expect(state.version).toBe("0");
  expect(state.changes[0]).toMatchObject({ region: "weur", version: "0", reason: expect.stringContaining("errors") });
  expect((await get("weur", "/shop/1?a=1")).text).toBe("/shop/1?a=1");
}, 90_000);

test("a good route reaches every region after its canary, with keys of its own, and a rollback returns to the earlier one", async () => {
  const good = { name: "pages", origin: "shop", key: { query: "none" } };
  // A canary passes after twenty requests at the earliest, so it lasts until clients send more.
  expect((await apply([good], { trialSeconds: 10 })).status).toBe(202);
  // The shield of both regions is in enam. It fetches for each region by that region's rules.
  await expect.poll(async () => (await get("weur", "/shop/one?a=1")).text, { interval: 1_000 }).toBe("/shop/one");
  expect((await stateNow()).trial?.region).toBe("weur");
  for (const region of ["enam", "apac"] as const)
    expect((await get(region, "/shop/one?a=1")).text).toBe("/shop/one?a=1");

  const state = await serveUntil((now) => isEverywhere(now) && now.version !== "0", "/shop");
  expect(state.regions.map(({ version }) => version)).toEqual(REGIONS.map(() => state.version));
  for (const region of REGIONS) expect((await get(region, "/shop/1?a=1")).text).toBe("/shop/1");

  expect((await cdn.api("/v1/config/rollback", {})).status).toBe(202);
  await serveUntil((now) => isEverywhere(now) && now.version !== state.version, "/shop");
  for (const region of REGIONS) expect((await get(region, "/shop/1?a=1")).text).toBe("/shop/1?a=1");
}, 90_000);

test("once every region uses a version, the first request in each is handled by it", async () => {
  const other = { name: "pages", origin: "shop", actions: { rewrite: [{ from: "/shop/*", to: "/eu/*" }] } };
  expect((await apply([other], { canary: "none" })).status).toBe(202);
  await expect.poll(async () => isEverywhere(await stateNow())).toBe(true);
  for (const region of REGIONS) expect((await get(region, "/shop/first")).text).toBe("/eu/first");
});
