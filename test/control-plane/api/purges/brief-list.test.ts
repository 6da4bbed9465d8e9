// Brief lists of large purges: what they leave out, and which of them a limited token sees.

import { expect, test } from "vitest";
import { Deployment } from "../deployment.ts";

const URLS = Array.from({ length: 150 }, (_, index) => `https://shop.example/${index}`);

async function listed(world: Deployment, as: "admin" | "shop", query = "?brief=true"): Promise<unknown[]> {
  return ((await (await world.request(`/v1/purges${query}`, { as })).json()) as { purges: unknown[] }).purges;
}

test("a list has all scopes unless it is requested as brief", async () => {
  const world = await Deployment.start();
  await world.purge({ urls: URLS }, "admin");
  expect(await listed(world, "admin", "")).toMatchObject([{ scopes: { urls: URLS } }]);
  expect(await listed(world, "admin")).toMatchObject([
    { scopes: { urls: URLS.slice(0, 10) }, omittedScopes: { urls: 140 } },
  ]);
});

test("a limited token is checked against the omitted scopes too, which are read only once", async () => {
  const world = await Deployment.start();
  await world.purge({ urls: URLS }, "admin");
  await world.purge({ urls: [...URLS, "https://travel.example/"] }, "admin");
  expect(await listed(world, "shop")).toMatchObject([{ id: "weur.abcd12.1" }]);
  expect(await listed(world, "shop")).toMatchObject([{ id: "weur.abcd12.1" }]);
  expect(world.hub("weur").requests.filter((line) => line.startsWith("GET /purges/"))).toHaveLength(2);
});
