// Edge Side Includes for UTF-8 text: esi:include with src and alt, esi:remove, esi:comment and <!--esi -->.
// Each fragment is a request of the same visitor, so it has its own TTL, tags, access rules and purges.
// It does not use HTMLRewriter, which finds no tag in a title or a script, and does not close an element at "/>".

import type { FetchOrigin } from "meridian/worker";

/**
 * The header that marks a response which may contain ESI tags. The `fetchOrigin` hook sets it, because `fetch` never
 * sees Surrogate-Control.
 */
export const HAS_ESI = "Has-Esi";
/**
 * The most fragments in one page; further ones are left out. Nested ones count too, which stops a fragment that
 * includes itself.
 */
const MAX_FRAGMENTS = 20;

const UNWRAPPED = /<!--esi(.*?)(?:-->|$)/gs;
const REMOVED = /<esi:remove\s*>.*?(?:<\/esi:remove\s*>|$)|<esi:comment\b(?:"[^"]*"|'[^']*'|[^"'<>])*>/gs;
const INCLUDE = /<esi:include\b((?:"[^"]*"|'[^']*'|[^"'<>])*)>(?:\s*<\/esi:include\s*>)?/;
const ATTRIBUTE = /\s([\w-]+)\s*=\s*(["'])(.*?)\2/gs;

/** Request headers that are not sent for fragments, because they concern the page's own body or connection. */
const NOT_FOR_FRAGMENTS = /^(?:if-.*|content-.*|range|upgrade)$/;
/** Response headers that describe the page without its fragments. */
const OF_THE_TEMPLATE = ["Content-Length", "ETag", "Last-Modified", "Accept-Ranges", "Age", "CDN-Cache-Control"];

type FromCache = (request: Request) => Promise<Response>;

interface Assembly {
  readonly fromCache: FromCache;
  readonly headers: Headers;
  fragmentsLeft: number;
}

/** A hook that announces ESI support to the origin, and sets `HAS_ESI` on responses that use it. */
export const announceEsi: FetchOrigin = async (request, next) => {
  request.headers.set("Surrogate-Capability", 'meridian="Surrogate/1.0 ESI/1.0"');
  const response = await next(request);
  if (response.headers.get("Surrogate-Control")?.includes("ESI/1.0")) response.headers.set(HAS_ESI, "yes");
  return response;
};

/**
 * Fetches a page and inserts its fragments. They load in parallel, and the text before a fragment is sent without
 * waiting for it.
 */
export async function withFragments(request: Request, fromCache: FromCache): Promise<Response> {
  const { url, method } = request;
  const headers = new Headers([...request.headers].filter(([name]) => !NOT_FOR_FRAGMENTS.test(name)));
  let response = await fromCache(request);
  // Fetch the whole page: an unchanged page may have changed fragments, and a range may end inside a tag.
  if (response.headers.has(HAS_ESI) && method === "GET" && [206, 304].includes(response.status)) {
    await response.body?.cancel();
    response = await fromCache(new Request(url, { headers }));
  }
  if (!response.headers.has(HAS_ESI)) return response;

  const assembly = { fromCache, headers, fragmentsLeft: MAX_FRAGMENTS };
  const body = response.body && streamOf(partsOf(await response.text(), new URL(url), assembly));
  const page = new Response(body, response);
  for (const name of [HAS_ESI, ...OF_THE_TEMPLATE]) page.headers.delete(name);
  // A fragment may be personal.
  page.headers.set("Cache-Control", "no-store");
  return page;
}

function partsOf(template: string, base: URL, assembly: Assembly): Promise<string>[] {
  // Even pieces are text, and odd ones the attributes of an esi:include.
  const pieces = template.replace(UNWRAPPED, "$1").replace(REMOVED, "").split(INCLUDE);
  return pieces.map(async (piece, index) => {
    if (index % 2 === 0) return piece;
    const { src, alt } = Object.fromEntries([...piece.matchAll(ATTRIBUTE)].map(([, name, , value]) => [name, value]));
    return (await fragmentAt(src, base, assembly)) ?? (await fragmentAt(alt, base, assembly)) ?? "";
  });
}

/** A fragment's text. Undefined if it fails, or is on another host, which must not get the visitor's cookies. */
async function fragmentAt(source: string | undefined, base: URL, assembly: Assembly): Promise<string | undefined> {
  const named = source ? URL.parse(source.replaceAll("&amp;", "&"), base.href) : null;
  if (named?.host !== base.host || assembly.fragmentsLeft === 0) return undefined;
  assembly.fragmentsLeft -= 1;
  // Keep the page's scheme: behind a proxy, an origin often writes http for https.
  const url = new URL(base.origin + named.pathname + named.search);
  const response = await assembly.fromCache(new Request(url, { headers: assembly.headers }));
  const text = await response.text().catch(() => undefined);
  if (!response.ok || text === undefined) return undefined;
  return response.headers.has(HAS_ESI) ? (await Promise.all(partsOf(text, url, assembly))).join("") : text;
}

const streamOf = (parts: readonly Promise<string>[]): ReadableStream =>
  new ReadableStream({
    async start(controller) {
      for await (const text of parts) if (text !== "") controller.enqueue(new TextEncoder().encode(text));
      controller.close();
    },
  });
