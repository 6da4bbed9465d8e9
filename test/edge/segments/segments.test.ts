// The segments that a range needs, and those that are complete in the received bytes: at every boundary, and for all
// sizes.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  alignedRange,
  countOf,
  isSegment,
  rangeOf,
  SEGMENT_BYTES,
  segmentSetOf,
  segmentsOf,
  wholeSegmentsIn,
} from "../../../edge/segments/segments.ts";
import { SEGMENT_TAG_CHARACTERS } from "../../../edge/sharing/ranges.ts";
import { headersOf } from "../http/exchange.ts";

const set = (total: number, size: number) => ({ total, size, etag: '"1"', variant: "", tags: [] });
const SIZE = SEGMENT_BYTES;

describe("the segments of a set", () => {
  test.each([
    [9, 10, [[0, 8]]],
    [10, 10, [[0, 9]]],
    [
      11,
      10,
      [
        [0, 9],
        [10, 10],
      ],
    ],
    [
      30,
      10,
      [
        [0, 9],
        [10, 19],
        [20, 29],
      ],
    ],
  ])("%i bytes in pieces of %i", (total, size, ranges) => {
    const of = set(total, size);
    const all = Array.from({ length: countOf(of) }, (_, index) => rangeOf(of, index));
    expect(all.map(({ first, last }) => [first, last])).toEqual(ranges);
  });

  test("cover every byte once, and a range needs exactly those that contain its bytes", async () => {
    const sizes = fc.tuple(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 1, max: 40 }), fc.nat(299), fc.nat(299));
    await fc.assert(
      fc.property(sizes, ([total, size, a, b]) => {
        const of = set(total, size);
        const [first, last] = [Math.min(a, b, total - 1), Math.min(Math.max(a, b), total - 1)];
        const needed = segmentsOf(of, { first, last });
        const whole = wholeSegmentsIn(of, { first, last });
        let next = 0;
        for (let index = 0; index < countOf(of); index += 1) {
          const range = rangeOf(of, index);
          expect(range.first).toBe(next);
          next = range.last + 1;
          const touches = range.first <= last && range.last >= first;
          expect(index >= needed.first && index <= needed.last).toBe(touches);
          const within = range.first >= first && range.last <= last;
          expect(whole !== undefined && index >= whole.first && index <= whole.last).toBe(within);
        }
        expect(next).toBe(total);
      }),
    );
  });
});

describe("an object is stored in segments", () => {
  const headers = { etag: '"1"', "accept-ranges": "bytes" };
  const listed = { variant: "", tags: [] };
  test.each<[string, Record<string, string>, number | undefined, string[], boolean]>([
    ["beyond the threshold", headers, 101, [], true],
    ["not at it", headers, 100, [], false],
    ["not of unknown length", headers, undefined, [], false],
    ["not without a tag", { "accept-ranges": "bytes" }, 101, [], false],
    ["not with a weak tag", { ...headers, etag: 'W/"1"' }, 101, [], false],
    ["not with a tag without quotes", { ...headers, etag: "1" }, 101, [], false],
    ["also where nothing is said of ranges", { etag: '"1"' }, 101, [], true],
    ["not where ranges are said not to be served", { ...headers, "accept-ranges": "none" }, 101, [], false],
    ["not where only ranges of another unit are", { ...headers, "accept-ranges": "lines" }, 101, [], false],
    ["not with more tags than travel along", headers, 101, ["x".repeat(SEGMENT_TAG_CHARACTERS)], false],
  ])("%s", (_name, values, total, tags, expected) => {
    expect(segmentSetOf(headersOf(values), total, 100, { ...listed, tags }) !== undefined).toBe(expected);
  });
});

describe("a response is the segment", () => {
  const segment = { ...set(25, 10), index: 2 };
  test.each<[string, number, Record<string, string>, boolean]>([
    ["with its bytes and tag", 206, { etag: '"1"', "content-range": "bytes 20-24/25" }, true],
    ["not with another tag", 206, { etag: '"2"', "content-range": "bytes 20-24/25" }, false],
    ["not with a weak tag", 206, { etag: 'W/"1"', "content-range": "bytes 20-24/25" }, false],
    ["not with other bytes", 206, { etag: '"1"', "content-range": "bytes 20-23/25" }, false],
    ["not of another length", 206, { etag: '"1"', "content-range": "bytes 20-24/26" }, false],
    ["not with the whole", 200, { etag: '"1"' }, false],
    ["not without saying where it lies", 206, { etag: '"1"' }, false],
  ])("%s", (_name, status, values, expected) => {
    expect(isSegment({ status, headers: headersOf(values) }, segment)).toBe(expected);
  });
});

test.each([
  ["bytes=0-0", 0],
  [`bytes=${SIZE - 1}-${SIZE}`, 0],
  [`bytes=${SIZE}-`, 1],
  ["bytes=-5", 0],
  [`bytes=${3 * SIZE}-,${2 * SIZE}-`, 2],
])("the first question for %s is the segment in which it begins", (range, index) => {
  expect(alignedRange(range)).toBe(`bytes=${index * SIZE}-${(index + 1) * SIZE - 1}`);
});

test.each([undefined, "items=0-1", "bytes=5-4", "bytes=99999999999999999999-"])(
  "%s requests the whole object",
  (range) => {
    expect(alignedRange(range)).toBeUndefined();
  },
);
