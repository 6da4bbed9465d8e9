// The deployed script with requests like the platform's: `request.cf` names the client's data centre, and the region
// with the shortest round trip from there serves the client. An explanation agrees, and names the basis of each round
// trip.

import type { Miniflare } from "miniflare";
import { afterAll, beforeAll, expect, test } from "vitest";
import projectConfig from "../../config/example.config.ts";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { makeToken } from "../../control-plane/deploy/secrets/new-token.node.ts";
import { type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { launchScript } from "../fixtures/whole-script.node.ts";

const { token, record } = makeToken({ name: "test", scopes: ["read"] });

let origin: PlainOrigin;
let miniflare: Miniflare;
beforeAll(async () => {
  origin = await startPlainOrigin();
  origin.pages.set("/page", { body: Buffer.from("page"), headers: { "cache-control": "max-age=600" } });
  const config: ConfigInput = {
    origins: { site: { url: origin.url } },
    regions: projectConfig.regions,
    // Only requests that reach a region measure the way to it.
    routes: [{ name: "all", origin: "site", edgeCache: "never" }],
    controlHost: "control.test",
  };
  miniflare = await launchScript(new URL("../platform/fixture/no-timeouts.worker.ts", import.meta.url), config, {
    tokens: [record],
  });
  await miniflare.ready;
});
afterAll(async () => {
  await miniflare?.dispose();
  await origin?.stop();
});

test.each([
  ["Dubai", { colo: "DXB", country: "AE", latitude: "25.2", longitude: "55.3" }, "apac"],
  ["São Paulo", { colo: "GRU", country: "BR", latitude: "-23.5", longitude: "-46.6" }, "enam"],
  ["Johannesburg", { colo: "JNB", country: "ZA", latitude: "-26.2", longitude: "28" }, "weur"],
  ["Berlin, through a data centre in New York", { colo: "EWR", country: "DE" }, "enam"],
] as const)("a client in %s is served by the region that is nearest to its data centre", async (_, cf, region) => {
  const response = await miniflare.dispatchFetch("https://shop.test/page", { cf });
  expect([response.status, response.headers.get("meridian-region")]).toEqual([200, region]);
  await response.text();
});

test("an explanation names the data centre and the basis of each round trip", async () => {
  const explained = async () => {
    // Only a response that is faster than the published time replaces it, and a busy machine delays some.
    const cf = { colo: "DXB", country: "AE" } as const;
    await (await miniflare.dispatchFetch("https://shop.test/page", { cf })).text();
    const response = await miniflare.dispatchFetch(
      "https://control.test/v1/explain?url=https://shop.test/page&from=AE",
      {
        headers: { authorization: `Bearer ${token}` },
      },
    );
    return response.json();
  };
  await expect.poll(explained).toMatchObject({
    client: { country: "AE", dataCentre: "DXB" },
    regions: [
      { region: "apac", rttMillis: expect.any(Number), rttSource: "measured" },
      { region: "weur", rttSource: "published" },
      // It is a millisecond farther than enam, and is the shield.
      { region: "wnam" },
      { region: "enam" },
      { region: "oc" },
    ],
  });
});
