// Which requests request an unencoded body from the origin, after which responses.

import { expect, test } from "vitest";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { once, sourceOf } from "../../../../edge/body/body-parts.ts";
import { HeadersList } from "../../../../edge/http/headers-list.ts";
import { EDGE_LIMITS } from "../../../../edge/limits.ts";
import { OversizedResponses, UNSEGMENTED_MILLIS } from "../../../../edge/shard/encoding/oversized.ts";
import type { UpstreamRequest, UpstreamResponse } from "../../../../edge/tier/tier.ts";

const LARGE = new Uint8Array(EDGE_LIMITS.entryBytes + 1);
const FITTING = LARGE.subarray(1);
const CODED = { etag: 'W/"1"', "content-encoding": "gzip" };
const FILL = { method: "GET", keyed: { key: "a" }, context: {} } as UpstreamRequest;
const SCOUT = { ...FILL, isOwn: true };

function shard() {
  const clock = { now: 0 };
  const oversized = new OversizedResponses(() => epochMillis(clock.now));
  /** Passes a response through, and returns whether it was marked. */
  async function pass(headers: Record<string, string>, bytes = LARGE, request = FILL): Promise<boolean> {
    const length = "content-length" in headers ? bytes.length : undefined;
    const body = { kind: "stream", length, open: () => once(bytes) };
    const given = { status: 200, headers: HeadersList.from(Object.entries(headers)), body } as UpstreamResponse;
    const response = oversized.watch(request, given, oversized.needsPlain(request) ? "plain" : "as-given");
    const source = sourceOf(response.body);
    while ((await source.read()) !== undefined);
    return response.wasTooLarge === true;
  }
  return { clock, pass, needsPlain: (request = FILL) => oversized.needsPlain(request) };
}

const SIZED = { "content-length": `${LARGE.length}` };

test.each<[string, Record<string, string>, typeof LARGE, boolean]>([
  ["a compressed file that is too large", CODED, LARGE, true],
  ["the same with a length", { ...CODED, ...SIZED }, LARGE, true],
  ["a compressed file that just fits", CODED, FITTING, false],
  ["a precompressed file that has segments", { ...CODED, ...SIZED, etag: '"1"' }, LARGE, false],
  ["a response without a tag", { "content-encoding": "gzip" }, LARGE, false],
  ["a plain file with a weak tag", { etag: 'W/"1"' }, LARGE, false],
])("%s decides on the next fill's encoding", async (_, headers, bytes, isPlain) => {
  const { pass, needsPlain } = shard();
  await pass(headers, bytes);
  expect(needsPlain()).toBe(isPlain);
});

test("a scout's response is enough, but clients' own requests keep their encodings", async () => {
  const { pass, needsPlain } = shard();
  await pass(CODED, LARGE, SCOUT);
  await pass(CODED, FITTING, SCOUT);
  expect([needsPlain(), needsPlain(SCOUT)]).toEqual([true, false]);
});

test("fills request an unencoded body while the file has segments, and until it has become small", async () => {
  const { pass, needsPlain } = shard();
  await pass(CODED);
  await pass({ etag: '"1"', ...SIZED });
  expect(needsPlain()).toBe(true);
  await pass({ etag: '"2"' }, FITTING);
  expect([needsPlain(), await pass(CODED, FITTING)]).toEqual([false, false]);
});

test.each([
  ["ignores identity", CODED],
  ["sends a weak tag without an encoding too", { etag: 'W/"1"', ...SIZED }],
])("an origin that %s gets a request for an unencoded body once an hour", async (_, plain) => {
  const { clock, pass, needsPlain } = shard();
  await pass(CODED);
  await pass(plain);
  clock.now += UNSEGMENTED_MILLIS - 1;
  expect([await pass(CODED), needsPlain()]).toEqual([true, false]);
  clock.now += 1;
  await pass(CODED);
  expect(needsPlain()).toBe(true);
});

test("a segment is requested in no encoding unless its file has one, also by a shard that has seen nothing", () => {
  const segment = (isEncoded?: true) => ({ ...FILL, context: { segment: { isEncoded } } }) as UpstreamRequest;
  expect([segment(), segment(true)].map(shard().needsPlain)).toEqual([true, false]);
});
