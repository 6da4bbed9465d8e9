// Large objects and ranges through the whole CDN, over real sockets and all tiers: the received bytes, the origin's
// requests, and that a truncated body is always an error for its client.

import type { IncomingMessage, ServerResponse } from "node:http";
import { connect } from "node:net";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { MiB } from "../../config/runtime/units.ts";
import { fillBytes } from "../../origin/example/large-file.ts";
import { cacheStatusOf, HIT, type Running, startCdn } from "../fixtures/cluster.node.ts";
import { serveFilm } from "../fixtures/film-origin.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

let cdn: Running;
/** The origin's requests, as path and Range, or `HEAD`. */
const requests: string[] = [];
let version = 1;

const origin = await serve(respond);

beforeAll(async () => {
  cdn = await startCdn({
    input: {
      origins: { files: { url: origin.url, shield: "enam", retryBudget: 0 } },
      regions: { weur: {}, enam: {} },
      routes: [
        { name: "films", match: { paths: ["/film.mp4"] }, origin: "files" },
        { name: "shards", match: { paths: ["/whole/share.mp4"] }, origin: "files", edgeCache: "never" },
        { name: "files", origin: "files" },
      ],
    },
  });
});
afterAll(() => cdn?.end());

const TOTAL = 6 * MiB + 1;

/**
 * The whole file in each version. The links between the regions run in this process, so computing bytes for one request
 * would delay all others.
 */
const FILES = [1, 2, 3].map((of) => {
  const bytes = new Uint8Array(TOTAL);
  fillBytes(bytes, 0);
  return bytes.map((byte) => byte ^ of);
});

/** The bytes of a version. */
const bytesOf = (of: number, first: number, last: number): Uint8Array =>
  (FILES[of - 1] as Uint8Array).subarray(first, last + 1);

/**
 * `/whole/*` is a file with ranges, `/unranged/*` one without. The bodies of `/short/length|chunked` and `/short-large`
 * are truncated.
 */
function respond(request: IncomingMessage, response: ServerResponse): void {
  const { pathname } = new URL(request.url ?? "/", "http://origin");
  const headers = { "cache-control": "max-age=600", "content-type": "application/octet-stream" };
  requests.push(`${pathname} ${request.method === "HEAD" ? "HEAD" : (request.headers.range ?? "whole")}`);
  if (pathname === "/film.mp4") return void serveFilm(request, response);
  if (pathname.startsWith("/short/")) {
    const length = pathname.endsWith("length") ? { "content-length": 100_000 } : {};
    response.writeHead(200, { ...headers, ...length });
    response.write(bytesOf(1, 0, 49_999), () => response.socket?.destroy());
    return;
  }
  const etag = `"v${version}"`;
  const range = /^bytes=(\d+)-(\d+)$/.exec(request.headers.range ?? "");
  const ifRange = request.headers["if-range"];
  const isPart = range !== null && !pathname.startsWith("/unranged/") && (ifRange === undefined || ifRange === etag);
  const [first, last] = isPart ? [Number(range[1]), Math.min(Number(range[2]), TOTAL - 1)] : [0, TOTAL - 1];
  const part = isPart ? { "content-range": `bytes ${first}-${last}/${TOTAL}` } : {};
  const length = { "content-length": last - first + 1 };
  response.writeHead(isPart ? 206 : 200, { ...headers, ...length, ...part, etag, "accept-ranges": "bytes" });
  if (pathname === "/short-large") {
    const max = Math.min(last, first + 300_000);
    response.write(bytesOf(version, first, max), () => response.socket?.destroy());
    return;
  }
  response.end(bytesOf(version, first, last));
}

interface Got {
  readonly status: number;
  readonly headers: Headers;
  readonly bytes: Uint8Array;
}

async function get(path: string, range?: string, from = "DE"): Promise<Got> {
  const headers = { "meridian-from": from, ...(range === undefined ? {} : { range }) };
  const response = await fetch(`${cdn.cluster.frontDoor}${path}`, { headers });
  return { status: response.status, headers: response.headers, bytes: new Uint8Array(await response.arrayBuffer()) };
}

const same = (bytes: Uint8Array, of: number, first: number, last: number): boolean =>
  Buffer.compare(bytes, bytesOf(of, first, last)) === 0;
const requestsFor = (path: string): string[] =>
  requests.filter((entry) => entry.startsWith(`${path} `)).map((entry) => entry.slice(path.length + 1));

/** Sends the first request for a URL. Its range goes to the origin as it is, and nothing is stored. */
async function scout(path: string): Promise<void> {
  expect((await get(path, "bytes=0-0")).headers.get("cache-status")).toMatch(/detail=scout$/);
}

describe("ranges of a large object", () => {
  test("cost the origin a scout and their segment, once for all regions", async () => {
    const first = 2 * MiB + 10;
    for (const from of ["DE", "DE", "US", "DE"]) {
      const got = await get("/whole/range.mp4", `bytes=${first}-${first + 99}`, from);
      expect([got.status, got.headers.get("content-range")]).toEqual([206, `bytes ${first}-${first + 99}/${TOTAL}`]);
      expect(same(got.bytes, 1, first, first + 99)).toBe(true);
    }
    expect(requestsFor("/whole/range.mp4")).toEqual([
      `bytes=${first}-${first + 99}`,
      `bytes=${2 * MiB}-${3 * MiB - 1}`,
    ]);
  });

  test("over several segments, from the end and in several parts have their bytes", async () => {
    await scout("/whole/ranges.mp4");
    const over = await get("/whole/ranges.mp4", `bytes=${MiB - 5}-${3 * MiB + 5}`);
    expect(same(over.bytes, 1, MiB - 5, 3 * MiB + 5)).toBe(true);
    const end = await get("/whole/ranges.mp4", "bytes=-7");
    expect([end.headers.get("content-range"), same(end.bytes, 1, TOTAL - 7, TOTAL - 1)]).toEqual([
      `bytes ${TOTAL - 7}-${TOTAL - 1}/${TOTAL}`,
      true,
    ]);
    const several = await get("/whole/ranges.mp4", `bytes=0-1,${5 * MiB}-${5 * MiB + 1}`);
    expect(several.headers.get("content-type")).toMatch(/^multipart\/byteranges/);
    expect(several.bytes.byteLength).toBe(Number(several.headers.get("content-length")));
    const beyond = await get("/whole/ranges.mp4", `bytes=${TOTAL}-`);
    expect([beyond.status, beyond.headers.get("content-range")]).toEqual([416, `bytes */${TOTAL}`]);
  });

  test("fifty clients requesting overlapping ranges of a cold object cost a scout, and each segment once", async () => {
    const got = await Promise.all(
      Array.from({ length: 50 }, async (_, index) => {
        const first = (index % 10) * 300_000;
        const range = `bytes=${first}-${first + 999_999}`;
        const { status, bytes } = await get("/whole/many.mp4", range, index % 2 === 0 ? "DE" : "US");
        return status === 206 ? same(bytes, 1, first, first + 999_999) : Buffer.from(bytes).toString();
      }),
    );
    expect(new Set(got)).toEqual(new Set([true]));
    const [_scout, ...fills] = requestsFor("/whole/many.mp4");
    expect(fills.sort()).toEqual([0, 1, 2, 3].map((index) => `bytes=${index * MiB}-${(index + 1) * MiB - 1}`));
  });
});

test("a large object that is stored in part is not a hit until all requested bytes are stored, over all shards", async () => {
  const says = async (range?: string) => String((await get("/whole/share.mp4", range)).headers.get("cache-status"));
  // The client has its byte before the rest of the segment has arrived. Nothing is stored until then.
  await expect.poll(() => says("bytes=0-0")).toMatch(/meridian-(edge|shard);hit/);
  const partly = await says();
  expect(partly).toContain(`meridian-shard;fwd=partial;stored;meridian-stored=${MiB};`);
  expect(partly).toContain(`meridian-fetched=${TOTAL - MiB}`);
  expect(await says()).toMatch(/meridian-(edge|shard);hit/);
  expect(await says(`bytes=5-${5 * MiB}`)).toMatch(/meridian-(edge|shard);hit/);
});

describe("ranges of a large object whose origin ignores them", () => {
  test("have their bytes in every region, and cost the origin a scout and the object once", async () => {
    const ranges = [
      [MiB - 6, MiB + 9],
      [100, 3 * MiB],
      [5 * MiB + 5, TOTAL - 1],
      [0, 1],
    ] as const;
    await scout("/unranged/all.mp4");
    for (const from of ["DE", "US"]) {
      for (const [first, last] of ranges) {
        const got = await get("/unranged/all.mp4", `bytes=${first}-${last === TOTAL - 1 ? "" : last}`, from);
        expect([got.status, got.headers.get("content-range")]).toEqual([206, `bytes ${first}-${last}/${TOTAL}`]);
        expect(same(got.bytes, 1, first, last)).toBe(true);
      }
    }
    expect(requestsFor("/unranged/all.mp4").length).toBeLessThanOrEqual(3);
  });
});

describe("a whole large object", () => {
  test("is fetched once after its scout; the next client, in any region, gets it from segments", async () => {
    await scout("/whole/all.mp4");
    const first = await get("/whole/all.mp4");
    expect([first.status, same(first.bytes, 1, 0, TOTAL - 1)]).toEqual([200, true]);
    const again = await cdn.visit("/whole/all.mp4", "DE", { method: "HEAD" });
    expect(cacheStatusOf(again)).toMatch(HIT);
    for (const from of ["DE", "US"])
      expect(same((await get("/whole/all.mp4", undefined, from)).bytes, 1, 0, TOTAL - 1)).toBe(true);
    expect(requestsFor("/whole/all.mp4")).toEqual(["bytes=0-0", "whole"]);
  });

  test("without an extension costs a scout as well", async () => {
    for (const from of ["DE", "DE", "US"]) {
      expect(same((await get("/whole/download", undefined, from)).bytes, 1, 0, TOTAL - 1)).toBe(true);
      await cdn.filled();
    }
    expect(requestsFor("/whole/download")).toEqual(["whole", "whole"]);
  });

  test("that changed between two segments is never mixed", async () => {
    await scout("/whole/changes.mp4");
    await get("/whole/changes.mp4", "bytes=0-0");
    version = 2;
    try {
      const got = await get("/whole/changes.mp4", `bytes=${MiB}-${MiB + 9}`);
      expect([got.headers.get("etag"), same(got.bytes, 2, MiB, MiB + 9)]).toEqual(['"v2"', true]);
      expect(same((await get("/whole/changes.mp4", "bytes=0-9")).bytes, 2, 0, 9)).toBe(true);
      version = 3;
      // The first two segments are stored, and the others are no longer available.
      expect(same((await get("/whole/changes.mp4")).bytes, 3, 0, TOTAL - 1)).toBe(true);
    } finally {
      version = 1;
    }
  });
});

/** One HTTP/1.1 exchange over a socket: whether the body is complete according to its framing. */
function raw(path: string): Promise<{ head: string; body: Buffer; clean: boolean }> {
  const { host, port } = new URL(cdn.cluster.frontDoor);
  return new Promise((resolve) => {
    const socket = connect(Number(port), "127.0.0.1");
    const chunks: Buffer[] = [];
    socket.on("data", (chunk) => chunks.push(chunk));
    socket.on("error", () => undefined);
    socket.on("close", () => {
      const all = Buffer.concat(chunks);
      const end = all.indexOf("\r\n\r\n");
      const head = all.subarray(0, end).toString("latin1");
      const body = all.subarray(end + 4);
      const length = /^content-length: (\d+)/im.exec(head)?.[1];
      const clean =
        length === undefined ? body.subarray(-5).toString("latin1") === "0\r\n\r\n" : body.length >= Number(length);
      resolve({ head, body, clean });
    });
    socket.write(`GET ${path} HTTP/1.1\r\nHost: ${host}\r\nMeridian-From: DE\r\nConnection: close\r\n\r\n`);
  });
}

test("a download whose client disconnects is closed at the edge, which counts the bytes that it sent", async () => {
  const { port, host } = new URL(cdn.cluster.edges.weur ?? "");
  const socket = connect(Number(port), "127.0.0.1");
  socket.write(`GET /film.mp4 HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
  await new Promise((resolve) => socket.on("data", () => socket.bytesRead > 4 * MiB && resolve(socket.pause())));
  socket.resetAndDestroy();
  const counted = async () => {
    const headers = { authorization: `Bearer ${cdn.cluster.token}` };
    const { text } = await cdn.request(`${cdn.cluster.control}/metrics`, { headers });
    return Number(/^meridian_body_bytes_total\{.*route="films",source="fetched"\} (\d+)/m.exec(text)?.[1] ?? 0);
  };
  await expect.poll(counted, { interval: 500 }).toBeGreaterThan(3 * MiB);
});

describe("a truncated body", () => {
  test.each(["/short/length", "/short/chunked", "/short-large"])(
    "from %s is an error for its client, and is not stored",
    async (path) => {
      for (const _ of ["scout", "fill", "again"]) {
        const before = requestsFor(path).length;
        const { head, body, clean } = await raw(path);
        expect(head).toMatch(/^HTTP\/1\.1 (200|502)/);
        if (head.startsWith("HTTP/1.1 200")) expect([body.length > 0, clean]).toEqual([true, false]);
        await cdn.filled();
        expect(requestsFor(path).length).toBeGreaterThan(before);
      }
    },
  );

  test("a range of it fails, too", async () => {
    await expect(get("/short-large", `bytes=${MiB}-${2 * MiB - 1}`)).rejects.toThrow();
  });
});
