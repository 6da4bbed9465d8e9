// Own code sees the place that a City database has for the client's address.

import { afterAll, expect, test, vi } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { asOnPlatform } from "../../../edge/local/platform-request.worker.ts";

/** A value in MaxMind's format, if it is short. */
function encode(value: string | number | object): number[] {
  if (typeof value === "string") return [0x40 | value.length, ...Buffer.from(value)];
  if (Array.isArray(value)) return [value.length, 4, ...value.flatMap(encode)];
  if (typeof value === "object")
    return [0xe0 | Object.keys(value).length, ...Object.entries(value).flat().flatMap(encode)];
  return Number.isInteger(value) ? [0xa1, value] : [0x68, ...new Uint8Array(Float64Array.of(value).buffer).reverse()];
}

/** One node, whose two branches lead to the same record. */
const DATABASE = Uint8Array.from([
  ...[0, 0, 17, 0, 0, 17, ...new Uint8Array(16)],
  ...encode({
    country: { iso_code: "US" },
    city: { names: { en: "Milton" } },
    subdivisions: [{ iso_code: "WA", names: { en: "Washington" } }],
    postal: { code: "98354" },
    location: { latitude: 47.25, longitude: -122.31, time_zone: "America/Los_Angeles" },
  }),
  ...[0xab, 0xcd, 0xef, ...Buffer.from("MaxMind.com")],
  ...encode({ node_count: 1, record_size: 24, ip_version: 4, build_epoch: 1 }),
]);

async function cfFrom(from: string): Promise<unknown> {
  const env = { GEO: { fetch: async () => new Response(DATABASE) } } as unknown as Environment;
  return (await asOnPlatform(new Request("http://site.example/", { headers: { "meridian-from": from } }), env)).cf;
}

vi.stubGlobal(
  "Request",
  class extends Request {
    readonly cf: unknown;
    constructor(input: Request | string, init?: RequestInit & { cf?: unknown }) {
      super(input, init);
      this.cf = init?.cf;
    }
  },
);
afterAll(() => void vi.unstubAllGlobals());

test("an address has its record's point, city, region and time zone", async () => {
  expect(await cfFrom("216.160.83.56")).toMatchObject({
    ...{ country: "US", latitude: "47.25000", colo: "SEA", timezone: "America/Los_Angeles" },
    ...{ city: "Milton", region: "Washington", regionCode: "WA", postalCode: "98354" },
  });
});

test("a country has its main city", async () => {
  expect(await cfFrom("JP")).toMatchObject({ city: "Tokyo", regionCode: "00" });
});
