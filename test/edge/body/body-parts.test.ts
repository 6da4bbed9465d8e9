// Parts of a body: from memory, from a stream with chunks of any size, or from an incomplete body. The bytes are always
// the same.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { canReadInOrder, once, partOf, partsOf, sourceOf } from "../../../edge/body/body-parts.ts";
import type { Body, ByteSource } from "../../../edge/body/source.ts";
import type { ByteRange } from "../../../edge/http/range.ts";
import { headersOf } from "../http/exchange.ts";

const CONTENT = Uint8Array.from({ length: 100 }, (_, index) => index);

class Flow implements ByteSource {
  cancelled = 0;
  taken = 0;
  readonly #size: number;
  constructor(size: number) {
    this.#size = size;
  }
  async read(): Promise<Uint8Array | undefined> {
    if (this.taken >= CONTENT.length) return undefined;
    const chunk = CONTENT.subarray(this.taken, this.taken + this.#size);
    this.taken += chunk.byteLength;
    return chunk;
  }
  cancel(): void {
    this.cancelled += 1;
  }
}

const flowing = (flow: ByteSource): Body => ({ kind: "stream", length: CONTENT.length, open: () => flow });
const openAnywhere: Body = {
  kind: "stream",
  length: CONTENT.length,
  open: () => once(CONTENT),
  openAt: ({ first, last }) => once(CONTENT.subarray(first, last + 1)),
};

async function bytesOf(source: ByteSource): Promise<number[]> {
  const bytes: number[] = [];
  for (let chunk = await source.read(); chunk !== undefined; chunk = await source.read()) bytes.push(...chunk);
  return bytes;
}

const range = fc.tuple(fc.nat(99), fc.nat(99)).map(([a, b]) => ({ first: Math.min(a, b), last: Math.max(a, b) }));

describe("one part", () => {
  test("has exactly its bytes, for any chunks", async () => {
    await fc.assert(
      fc.property(range, fc.integer({ min: 1, max: 101 }), async (wanted, size) => {
        const expected = [...CONTENT.subarray(wanted.first, wanted.last + 1)];
        const flow = new Flow(size);
        expect(await bytesOf(sourceOf(partOf(flowing(flow), wanted)))).toEqual(expected);
        expect(flow.cancelled).toBe(1);
        expect(flow.taken).toBeLessThan(wanted.last + 1 + size);
        for (const body of [openAnywhere, { kind: "bytes", bytes: CONTENT } as const])
          expect(await bytesOf(sourceOf(partOf(body, wanted)))).toEqual(expected);
      }),
    );
  });
});

describe("several parts", () => {
  const stored = { headers: headersOf({ "content-type": "text/plain" }), length: CONTENT.length };
  /** The bytes of the parts, located by their own Content-Range as a client would do it. */
  function readBack(body: number[], boundary: string): { range: string; type: string; bytes: number[] }[] {
    const text = String.fromCharCode(...body);
    expect(text.endsWith(`\r\n--${boundary}--\r\n`)).toBe(true);
    return text
      .split(new RegExp(`\r\n--${boundary}(?:--)?\r\n`))
      .slice(1, -1)
      .map((part) => {
        const end = part.indexOf("\r\n\r\n");
        const [type = "", range = ""] = part.slice(0, end).split("\r\n");
        return { type, range, bytes: [...part.slice(end + 4)].map((letter) => letter.charCodeAt(0)) };
      });
  }

  test("have their ranges and keep their order, and the announced length is the length sent", async () => {
    const ranges = fc.array(range, { minLength: 2, maxLength: 5 });
    await fc.assert(
      fc.property(ranges, fc.boolean(), async (wanted, anywhere) => {
        const parts: ByteRange[] = anywhere
          ? wanted
          : wanted.map((_, index) => ({ first: index * 20, last: index * 20 + 9 }));
        const body = anywhere ? openAnywhere : flowing(new Flow(7));
        expect(canReadInOrder(body, parts)).toBe(true);
        const several = partsOf(body, parts, stored, "border");
        expect(several.contentType).toBe("multipart/byteranges; boundary=border");
        const bytes = await bytesOf(sourceOf(several.body));
        expect(bytes.length).toBe(several.length);
        expect(readBack(bytes, "border")).toEqual(
          parts.map(({ first, last }) => ({
            type: "Content-Type: text/plain",
            range: `Content-Range: bytes ${first}-${last}/100`,
            bytes: [...CONTENT.subarray(first, last + 1)],
          })),
        );
      }),
    );
  });

  test("cannot be read backwards from a body without random access", () => {
    const backwards = [
      { first: 50, last: 59 },
      { first: 0, last: 9 },
    ];
    expect([canReadInOrder(flowing(new Flow(1)), backwards), canReadInOrder(openAnywhere, backwards)]).toEqual([
      false,
      true,
    ]);
  });
});
