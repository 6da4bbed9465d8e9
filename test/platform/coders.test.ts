// The shard's coders and the digest in workerd, whose `node:zlib` differs from Node's.

import { createHash, hash } from "node:crypto";
import { brotliCompressSync, constants, gzipSync, zstdCompressSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { KiB, MiB } from "../../config/runtime/units.ts";
import { EDGE_LIMITS } from "../../edge/limits.ts";
import { inFrames } from "../fixtures/zstd-frames.node.ts";
import { useSite } from "./fixture/site.node.ts";

const site = useSite({}, { entry: new URL("./coders.worker.ts", import.meta.url), isNew: true });

const run = async (action: string, encoding: string, body: Uint8Array) =>
  JSON.parse((await site.platform.fetch(`/${action}/${encoding}`, { method: "POST", body })).text);

const whole = (plain: Buffer) => ({ length: plain.length, sha256: hash("sha256", plain), held: 0 });
const FAILED = { error: expect.any(String), held: 0 };
const NO_DIGEST = { held: 0 };

const noise = (outputLength: number): Buffer => createHash("shake128", { outputLength }).digest();
const ZEROS = Buffer.alloc(100 * MiB);
/** The runtime's output buffers have 16 KiB in streams, and otherwise 40. */
const LENGTHS = [0, 1, 16 * KiB, 40 * KiB - 1, 40 * KiB, 40 * KiB + 1, 80 * KiB, 640 * KiB];

describe.each<[string, (plain: Buffer) => Buffer]>([
  ["br", (plain) => brotliCompressSync(plain, { params: { [constants.BROTLI_PARAM_QUALITY]: 2 } })],
  ["zstd", zstdCompressSync],
  ["gzip", gzipSync],
])("in %s", (encoding, encode) => {
  test("100 MiB of zeros are decoded whole, in small chunks, and between other events", async () => {
    const decoded = await run("decode", encoding, encode(ZEROS));
    expect(decoded).toMatchObject(whole(ZEROS));
    expect(decoded.longestChunk).toBeLessThanOrEqual(256 * KiB);
    expect(decoded.lengthAtTimer).toBeLessThan(16 * MiB);
  });

  test("a decoder waits for its reader, and is released when the reader leaves", async () => {
    const left = await run("leave", encoding, encode(ZEROS.subarray(0, 4 * MiB)));
    expect(left).toMatchObject({ isAtWork: true, hasMore: false, held: 0 });
    expect(left.length).toBeLessThanOrEqual(256 * KiB);
  });

  test.each([...LENGTHS, 12 * MiB])("%i bytes that do not compress are encoded and decoded whole", async (length) => {
    const plain = noise(length);
    expect(await run("round-trip", encoding, plain)).toMatchObject(whole(plain));
  });

  test.each([
    ["round-trip", 16 * KiB],
    ["round-trip-with-length", 40 * KiB],
  ])("a %s is whole if the encoded body ends near the end of a buffer of %i bytes", async (action, buffer) => {
    for (let length = buffer - 30; length <= buffer; length += 1)
      expect(await run(action, encoding, noise(length))).toMatchObject(whole(noise(length)));
  });

  test.each([...LENGTHS, EDGE_LIMITS.entryBytes])("%i bytes have the digest of their content", async (length) => {
    const plain = ZEROS.subarray(0, length);
    expect(await run("digest", encoding, encode(plain))).toEqual(await run("digest", "identity", plain));
  });

  test.each([0, 5, 100_000, -1])("a body that is truncated at %i fails, and has no digest", async (end) => {
    const truncated = encode(noise(200_000)).subarray(0, end);
    expect(await run("decode", encoding, truncated)).toEqual(FAILED);
    expect(await run("digest", encoding, truncated)).toEqual(NO_DIGEST);
  });
});

describe.each<[string, (...parts: Buffer[]) => Buffer]>([
  ["zstd", inFrames],
  ["gzip", (...parts) => Buffer.concat(parts.map((part) => gzipSync(part)))],
])("a body in %s of several parts", (encoding, encode) => {
  const parts = LENGTHS.map(noise);
  const [plain, encoded] = [Buffer.concat(parts), encode(...parts)];

  test("is decoded whole", async () => {
    expect(await run("decode", encoding, encoded)).toMatchObject(whole(plain));
  });

  test("has the digest of all its content", async () => {
    expect(await run("digest", encoding, encoded)).toEqual(await run("digest", "identity", plain));
  });

  test.each([1, 9, 100])("fails without its last %i bytes, and has no digest", async (lost) => {
    expect(await run("decode", encoding, encoded.subarray(0, -lost))).toEqual(FAILED);
    expect(await run("digest", encoding, encoded.subarray(0, -lost))).toEqual(NO_DIGEST);
  });

  test("has no digest if the parts together are longer than an entry", async () => {
    const long = encode(ZEROS.subarray(0, EDGE_LIMITS.entryBytes), noise(1));
    expect(await run("digest", encoding, long)).toEqual(NO_DIGEST);
  });
});
