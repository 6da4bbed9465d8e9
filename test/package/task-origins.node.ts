// Stand-ins for the origins that the guide's configurations name. Each responds as the guide says that such an origin
// does, and refuses a request without the secret or signature that its configuration promises.

import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import type { Origin } from "../../config/schema/schema.ts";
import { allProducts } from "../../origin/example/catalogue.ts";
import { drawPng } from "../../origin/example/pictures.node.ts";

type Reply = readonly [status: number, headers: Readonly<Record<string, string>>, body: string | Uint8Array];

/** The values of the secrets that the guide's configurations name. */
export const SECRETS = {
  ORIGIN_KEY: "a-long-random-text",
  S3_KEY_ID: "the-id",
  S3_SECRET: "the-secret",
  STAGING_PASSWORD: "green-tea",
  URL_KEY: "a-random-text-of-at-least-32-characters",
} as const;

/** The headers with which the guide lets an origin set a page's TTL. */
export const OWN_TTL = { "cache-control": "no-cache", "meridian-cdn-cache-control": "max-age=86400" } as const;
/** The header with which the guide lets an origin tag a page. */
export const TAGS = { "surrogate-key": "product-7 category-2" } as const;

const PAGE = { "content-type": "text/html", "cache-control": "public, max-age=0" };
const SCRIPT = { "content-type": "text/javascript", "cache-control": "public, max-age=0", etag: '"4f2a"' };
/** What Vercel and Netlify send with a file that has been in their own cache for a day. */
const HOSTED = { "cache-control": "public, max-age=0, must-revalidate", age: "86400", etag: '"4f2a"' };

/** Without a doctype, `pageSeconds` would skip a page as a fragment. */
const whole = (body: string): string => `<!doctype html>\n${body}`;

/** A site that gives nothing a TTL, except one page that has the guide's headers. */
function siteResponse({ method, url = "", headers }: IncomingMessage): Reply {
  const [path = ""] = url.split("?");
  if (method === "POST") return [303, { location: "/" }, ""];
  if (path.startsWith("/api/")) return [200, { "content-type": "application/json" }, '{"id":7}'];
  if (path.startsWith("/assets/")) return [200, SCRIPT, "start();"];
  switch (path) {
    case "/":
      return [200, PAGE, whole('<a href="/blog/tea">Tea</a> <a href="/offers">Offers</a>')];
    case "/offers":
      return [200, { ...PAGE, "cache-control": "private" }, whole("Your offers")];
    case "/news":
      return [200, { ...PAGE, ...OWN_TTL }, whole("News")];
    case "/prices":
      return [200, PAGE, whole(`<p>\nTea costs 3 ${/currency=(\w+)/.exec(headers.cookie ?? "")?.[1]}`)];
    case "/shipping":
      return [200, PAGE, whole(`<p>We ship to ${headers["x-market"] ?? headers["meridian-country"]}`)];
    case "/products/7":
      return [200, { ...PAGE, ...TAGS }, whole("<p>Green tea")];
    case "/welcome":
      return [200, PAGE, whole(`<h1>Welcome to ${headers.host}</h1>`)];
    case "/posts/1":
      return [200, { ...PAGE, "surrogate-key": `site:${headers.host?.split(".")[0]}:post-1` }, whole("<p>A post")];
    case "/photos/tea.png":
      return [200, { "content-type": "image/png" }, drawPng(allProducts(new Map())[0], 800)];
    case "/missing":
      return [404, PAGE, "Not found"];
    case "/broken":
      return [500, PAGE, "Broken"];
    default:
      return [200, PAGE, whole(`<p>The page ${path}`)];
  }
}

/** A file server. Only the playlist that a low-latency player waits for has a TTL. */
function fileResponse({ url = "", headers }: IncomingMessage): Reply {
  const responseHeaders = {
    "content-type": url.includes(".m3u8") ? "application/vnd.apple.mpegurl" : "application/octet-stream",
    "last-modified": "Mon, 01 Jan 2024 00:00:00 GMT",
    etag: '"65920080-6"',
    ...(url.includes("_HLS_msn") && { "cache-control": "max-age=60" }),
  };
  if (headers["if-none-match"] === responseHeaders.etag) return [304, responseHeaders, ""];
  return [200, { ...responseHeaders, "content-length": "6" }, "A file"];
}

function responseOf({ url, s3, secretHeader }: Origin, request: IncomingMessage): Reply {
  const { headers } = request;
  if (secretHeader && headers[secretHeader.name.toLowerCase()] !== SECRETS.ORIGIN_KEY) return [403, {}, ""];
  if (s3) {
    const isSigned = headers.authorization?.includes(`Credential=${SECRETS.S3_KEY_ID}/`);
    return isSigned ? [200, { "content-type": "application/pdf", etag: '"1"' }, "The menu"] : [403, {}, ""];
  }
  if (url.includes("files-origin")) return fileResponse(request);
  if (url.includes("registry")) {
    const layer = { "content-type": "application/octet-stream", "cache-control": "max-age=31536000", etag: '"1"' };
    return [200, layer, "A layer"];
  }
  if (request.url === "/build") return [200, PAGE, whole(`<h1>${new URL(url).host}</h1>`)];
  const [status, responseHeaders, body] = siteResponse(request);
  return [status, { ...responseHeaders, ...(/(?:vercel|netlify)\.app$/.test(url) && HOSTED) }, body];
}

/** A running server that takes the place of the origin at the address `configured`. */
export interface StandIn {
  readonly configured: string;
  readonly url: string;
  close(): void;
}

/** Starts the stand-in for an origin on a free port. The caller closes it. */
export async function startStandIn(origin: Origin): Promise<StandIn> {
  const server = createServer((request, response) => {
    const [status, headers, body] = responseOf(origin, request);
    response.writeHead(status, headers).end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { configured: origin.url, url, close: () => void server.close() };
}
