// The generated site as a real origin, with bodies of the sizes and types that a manual or a blog has. Text is cut from
// Meridian's own manual and source, so that it compresses like real text. Images are random bytes. Like Debian's nginx,
// the origin compresses only pages. A URL's size is the same in every run.

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { extname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { KiB } from "../../../config/runtime/units.ts";
import { type BrowserHeaders, navigationHeaders, subresourceHeaders } from "../../fixtures/browser-headers.ts";
import { Chances } from "../../sim/chance.ts";

const ROOT = join(import.meta.dirname, "../../..");
const textOf = (pattern: string): Buffer =>
  Buffer.concat(
    globSync(pattern, { cwd: ROOT })
      .sort()
      .map((name) => readFileSync(join(ROOT, name))),
  );
const [PROSE, CODE, NOISE] = [textOf("docs/reference/*.md"), textOf("edge/http/*.ts"), randomBytes(512 * KiB)];

interface Kind {
  readonly type: string;
  /** Sizes range from a quarter of this to four times as much. */
  readonly medianBytes: number;
  readonly source: Buffer;
  /** What a browser sends with its request. */
  readonly headers: BrowserHeaders;
}

const PAGE: Kind = { type: "text/html", medianBytes: 40 * KiB, source: PROSE, headers: navigationHeaders() };
const FILES: Readonly<Record<string, Kind>> = {
  ".css": { type: "text/css", medianBytes: 16 * KiB, source: CODE, headers: subresourceHeaders("style") },
  ".js": { type: "text/javascript", medianBytes: 20 * KiB, source: CODE, headers: subresourceHeaders("script") },
  ".png": { type: "image/png", medianBytes: 6 * KiB, source: NOISE, headers: subresourceHeaders("image") },
  ".jpg": { type: "image/jpeg", medianBytes: 30 * KiB, source: NOISE, headers: subresourceHeaders("image") },
};

export const kindOf = (target: string): Kind => FILES[extname(target)] ?? PAGE;

/** How long the origin takes for a response. */
export const originMillis = (target: string): number => (kindOf(target) === PAGE ? 200 : 5);

/** A URL's body, without an encoding. */
export function bodyOf(target: string): Buffer {
  const { medianBytes, source } = kindOf(target);
  const chance = new Chances(0).of(target);
  const size = Math.min(source.length, Math.round(medianBytes * 4 ** (2 * chance.number() - 1)));
  const start = chance.between(0, source.length - size);
  return source.subarray(start, start + size);
}

export interface Origin {
  readonly port: number;
  /** What the site has served so far. */
  readonly load: { requests: number; bytes: number };
}

/** Starts one CDN's origin, which lasts as long as this process. */
export async function startOrigin(): Promise<Origin> {
  const load = { requests: 0, bytes: 0 };
  const server = createServer({ keepAliveTimeout: 0 }, async ({ url = "", headers }, response) => {
    const made = setTimeout(originMillis(url));
    const kind = kindOf(url);
    const isGzip = kind === PAGE && headers["accept-encoding"]?.includes("gzip") === true;
    const body = isGzip ? gzipSync(bodyOf(url), { level: 1 }) : bodyOf(url);
    load.requests += 1;
    load.bytes += body.length;
    await made;
    response.writeHead(200, {
      "content-type": kind.type,
      "content-length": body.length,
      "cache-control": `max-age=${kind === PAGE ? 3_600 : 86_400}`,
      etag: `"${body.length}"`,
      ...(isGzip && { "content-encoding": "gzip" }),
    });
    response.end(body);
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return { port: (server.address() as AddressInfo).port, load };
}
