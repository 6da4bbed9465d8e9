// The origin of a soak, and the CDN's configuration. A response contains the version at the time of the request,
// however long the response then takes. So a slow response is an old one, as with real origins.

import type { IncomingMessage, ServerResponse } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { startServer } from "../../fixtures/local-server.node.ts";
import { rudeHeaders } from "../../fixtures/rude-errors.ts";
import type { Chance } from "../../sim/chance.ts";
import type { Book } from "./book.ts";
import { bodyOf, PAGES, type Page, ROUTES } from "./pages.ts";

export interface Site {
  readonly url: string;
  requests(): number;
  stop(): Promise<void>;
}

/** All versions of a dated page have this Last-Modified. It is in the past, so a 304 looks reliable. */
const ONE_DATE = "Thu, 01 Jan 2026 00:00:00 GMT";

/** Starts the origin. `chance` determines the time that each response takes. */
export async function startSite(book: Book, chance: Chance): Promise<Site> {
  const pages = new Map(PAGES.map((page) => [`${page.host}${page.path}`, page]));
  let count = 0;
  const server = await startServer((request, response) => {
    count += 1;
    const page = pages.get(`${request.headers["x-forwarded-host"] ?? request.headers.host}${request.url}`);
    if (page === undefined) response.writeHead(404, rudeHeaders()).end();
    else void respond(request, response, page, book.version(page), delayOf(chance));
  });
  return {
    url: server.url,
    requests: () => count,
    stop: async () => server.stop(),
  };
}

/** Mostly no delay, sometimes a long one, and occasionally one that is longer than a lease. */
function delayOf(chance: Chance): number {
  const luck = chance.number();
  if (luck < 0.04) return chance.between(2_000, 4_000);
  return luck < 0.3 ? chance.between(50, 600) : 0;
}

async function respond(
  request: IncomingMessage,
  response: ServerResponse,
  page: Page,
  version: number,
  delay: number,
): Promise<void> {
  if (delay > 0) await sleep(delay);
  const headers = headersOf(page, version);
  const { "if-none-match": tag, "if-modified-since": date, range } = request.headers;
  const isSame = tag === undefined ? page.kind === "dated" && date !== undefined : tag === headers.etag;
  if (isSame) return void response.writeHead(304, headers).end();
  const body = Buffer.from(bodyOf(page, version));
  const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(range ?? "") ?? [];
  const ifRange = request.headers["if-range"];
  if (page.kind !== "large" || first === undefined || (ifRange !== undefined && ifRange !== headers.etag)) {
    return void response.writeHead(200, { ...headers, "content-length": `${body.byteLength}` }).end(body);
  }
  const end = Math.min(Number(last), body.byteLength - 1);
  const part = body.subarray(Number(first), end + 1);
  const about = { "content-range": `bytes ${first}-${end}/${body.byteLength}`, "content-length": `${part.byteLength}` };
  response.writeHead(206, { ...headers, ...about }).end(part);
}

function headersOf({ kind, tags }: Page, version: number): Record<string, string> {
  const validator: Record<string, string> =
    kind === "dated" ? { "last-modified": ONE_DATE } : { etag: `"v${version}"` };
  const lifetime = kind === "brief" || kind === "dated" ? "max-age=2" : "max-age=3600";
  const stale = kind === "brief" ? ", stale-while-revalidate=30" : "";
  const ranges: Record<string, string> = kind === "large" ? { "accept-ranges": "bytes" } : {};
  return {
    ...validator,
    ...ranges,
    "content-type": "text/plain",
    "cache-control": lifetime + stale,
    "cache-tag": tags.join(", "),
  };
}

/** The origin is located in the first region, which is its shield. The second region has its other shield. */
export const configurationFor = (originUrl: string, regions: readonly RegionId[]): ConfigInput => ({
  origins: {
    site: {
      url: originUrl,
      place: regions[0] as RegionId,
      shield: [...regions.slice(0, 2)],
      host: "client",
      maxConcurrent: 32,
    },
  },
  regions: Object.fromEntries(regions.map((region) => [region, { shards: 2 }])),
  routes: [
    ...ROUTES.map(({ name, policy, edgeCache }) => ({
      name,
      match: { paths: [`/${name}/*`] },
      origin: "site",
      whenCutOff: policy,
      edgeCache,
    })),
    { name: "rest", origin: "site" },
  ],
  memoryMiB: 64,
});
