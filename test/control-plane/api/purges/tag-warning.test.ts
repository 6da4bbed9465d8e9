// The warning for a purge by tag: it needs every meter's word that there were no tags, and never holds up a purge.

import { expect, test, vi } from "vitest";
import { keySetSchema, receiptSchema } from "../../../../control-plane/api/schemas.ts";
import { checkSignature } from "../../../../control-plane/operations/receipt-signature.node.ts";
import { Deployment, REGIONS_OF_TEST } from "../deployment.ts";

const BY_TAG = { tags: ["product-7"] };
const WARNED = [{ code: "no-tags-seen", detail: expect.stringContaining("Surrogate-Key") }];
const never = (): Promise<Response> => new Promise(() => undefined);

async function warningsOf(pending: Promise<Response>): Promise<unknown> {
  const response = await pending;
  expect(response.status).toBe(200);
  return ((await response.json()) as { readonly warnings?: unknown }).warnings;
}

/** Replaces the responses of a region's meter about tags, and returns the queries that it gets. */
function stubTags(world: Deployment, region: (typeof REGIONS_OF_TEST)[number], respond: () => Promise<Response>) {
  const meter = world.meter(region);
  const own = meter.fetch.bind(meter);
  const requests: string[] = [];
  meter.fetch = (url, init) => (url.endsWith("/tags") && requests.push(url) ? respond() : own(url, init));
  return requests;
}

test("a purge by tag warns if no region has had a tag, and the signature covers the warning", async () => {
  const world = await Deployment.start();
  const receipt = receiptSchema.parse(await (await world.purge(BY_TAG)).json());
  const keys = keySetSchema.parse(await (await world.request("/v1/keys")).json());
  expect(receipt.warnings).toEqual(WARNED);
  expect(checkSignature(receipt, keys).kind).toBe("signed");
  expect(checkSignature({ ...receipt, warnings: undefined }, keys).kind).toBe("not-signed");
});

test.each([
  ["a page", "page", true],
  ["data", "other", true],
  ["only a file", "file", false],
])("a second warning needs a hit for more than files, and a region had one for %s", async (_what, content, follows) => {
  const world = await Deployment.start();
  const counters = {
    "meridian_requests_total|shard|hit|2xx|all": 1,
    [`meridian_content_requests_total|${content}|yes`]: 1,
  };
  world.measure("apac", { counters });
  const second = follows ? [{ code: "untagged-pages", detail: expect.stringContaining("by URL") }] : [];
  expect(await warningsOf(world.purge(BY_TAG))).toEqual([...WARNED, ...second]);
  world.meter("enam").ledger.noteTags();
  expect(await warningsOf(world.purge(BY_TAG))).toBeUndefined();
});

test("a dry run and Cloudflare's call warn too, and a purge without tags does not", async () => {
  const world = await Deployment.start();
  expect(await warningsOf(world.purge({ ...BY_TAG, dryRun: true }))).toEqual(WARNED);
  const body = await (await world.post("/client/v4/zones/any/purge_cache", BY_TAG, { as: "purge" })).json();
  expect(body).toMatchObject({ success: true, messages: [{ message: expect.stringContaining("Surrogate-Key") }] });
  expect(await warningsOf(world.purge({ urls: ["https://shop.example/a"] }))).toBeUndefined();
});

test.each(REGIONS_OF_TEST)("the first tag in %s ends the warnings, and the questions", async (region) => {
  const world = await Deployment.start();
  expect(await warningsOf(world.purge(BY_TAG))).toEqual(WARNED);
  const requests = stubTags(world, region, async () => Response.json({ v: 1, tags: "seen" }));
  for (const _ of [1, 2]) expect(await warningsOf(world.purge(BY_TAG))).toBeUndefined();
  expect(requests).toHaveLength(1);
});

test.each<[string, () => Promise<Response>]>([
  ["cannot be reached", () => Promise.reject(new TypeError("connection refused"))],
  ["responds with 404", async () => new Response(null, { status: 404 })],
  ["does not know its tags", async () => Response.json({ v: 1, tags: "unknown" })],
])("a meter that %s prevents the warning, not the purge", async (_name, respond) => {
  const world = await Deployment.start();
  stubTags(world, "apac", respond);
  expect(await warningsOf(world.purge(BY_TAG))).toBeUndefined();
});

test("a silent meter is not awaited once another one knows of tags", async () => {
  const world = await Deployment.start();
  stubTags(world, "enam", never);
  world.meter("apac").ledger.noteTags();
  expect(await warningsOf(world.purge(BY_TAG))).toBeUndefined();
});

test("a silent meter delays neither the hub's part nor, beyond its time, the response", async () => {
  const time = new AbortController();
  const world = await Deployment.start({ deadline: () => time.signal });
  stubTags(world, "weur", never);
  const pending = world.purge(BY_TAG);
  await vi.waitFor(() => expect(world.hub("weur").commands).toHaveLength(1));
  time.abort();
  expect(await warningsOf(pending)).toBeUndefined();
});
