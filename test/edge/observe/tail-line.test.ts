// What a listener sees of a request, and what not.

import { expect, test } from "vitest";
import type { Config } from "../../../config/schema/schema.ts";
import { validate } from "../../../config/schema/validate.ts";
import { epochMillis, millis } from "../../../config/units.ts";
import { Fields } from "../../../edge/http/fields.ts";
import type { CountedResponse } from "../../../edge/observe/count.ts";
import { tailLine } from "../../../edge/observe/tail-line.ts";
import { admit } from "../../../edge/request/admit.ts";

function shown(
  url: string,
  { tailClients, address = "203.0.113.77" }: Partial<Config> & { address?: string } = {},
  more: Partial<CountedResponse> = {},
) {
  const checked = validate({
    origins: { shop: { url: "http://origin.test" } },
    regions: { weur: {} },
    routes: [
      { name: "eu", match: { paths: ["/eu/*"] }, origin: "shop", residency: ["weur"] },
      { name: "all", origin: "shop", key: { query: { except: ["utm_*"] } } },
    ],
    ...(tailClients && { tailClients }),
  });
  if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.errors));
  const { config } = checked;
  const received = { method: "GET", url };
  const fields = new Fields();
  const cf = { connectingIp: address, country: "DE" };
  const place = { cf, assertedAddress: undefined, local: false, region: undefined, countryOf: () => undefined };
  const admitted = admit({ ...received, ...place, fields, config });
  const counted = { route: "all", status: 200, answered: undefined, bytes: undefined, took: millis(2), ...more };
  return tailLine({ arrivedAt: epochMillis(1), requestId: "r", received, admitted }, counted, config);
}

test("a client is shown by its network, by its address only if the configuration says so", () => {
  const url = "https://shop.example/a?b=c";
  expect(shown(url)).toEqual({
    at: 1,
    requestId: "r",
    took: 2,
    method: "GET",
    host: "shop.example",
    path: "/a?b=c",
    status: 200,
    outcome: "error",
    route: "all",
    client: "203.0.113.0/24",
    country: "DE",
  });
  expect(shown(url, { address: "2001:db8:1:2::3" }).client).toBe("2001:db8:1::/48");
  expect(shown(url, { tailClients: "full" }).client).toBe("203.0.113.77");
  expect(shown(url, { tailClients: "none" }).client).toBeUndefined();
});

test("a line says why a request was refused, or why no store answered it", () => {
  const refused = { answered: { outcome: "refused", by: "none" }, code: "country-denied" } as const;
  expect(shown("https://shop.example/a", {}, refused).cause).toBe("country-denied");
  const facts = { v: 1, answered: { outcome: "miss", by: "origin" }, timings: {} } as const;
  const given = { fields: new Fields(), took: millis(1), facts: { ...facts, cacheStatus: ["s;fwd=uri-miss"] } };
  const missed = { answered: facts.answered, given };
  expect(shown("https://shop.example/a?utm_source=x", {}, missed).cause).toBe("new");
  expect(shown("https://shop.example/a?page=2", {}, missed).cause).toBe("query");
  expect(shown("https://shop.example/a", {}, { answered: { outcome: "hit", by: "shard" } }).cause).toBeUndefined();
});

test("a route with residency does not show its clients", () => {
  expect(shown("https://shop.example/eu/a", { tailClients: "full" }).client).toBeUndefined();
});

test("a URL is shown without its signature, and shortened", () => {
  const signed = "https://shop.example/a?b=c&meridian-expires=1&meridian-signature=secret";
  expect(shown(signed).path).toBe("/a?b=c");
  expect(shown("https://shop.example/a?meridian%2Dsignature=secret").path).toBe("/a");
  expect(shown(`https://shop.example/${"a".repeat(5_000)}`).path).toHaveLength(256);
});
