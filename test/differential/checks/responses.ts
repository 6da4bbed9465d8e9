// Compares a cache's response with what the origin sends for that very request. A cache may ignore a condition or a
// range (RFC 9110 sections 13.1 and 14.2), so the whole response is right as well, except at sites of downloads. A page
// with a lifetime may be repeated, so any nonce is right. Nothing here depends on how a cache works.
// limits.ts has the exceptions.

import { isPrivate, type Request, type Response } from "../messages.ts";
import type { Exchange, Run } from "../play.ts";
import { ECHO, withoutNonce } from "../sites/respond.ts";
import { negotiate, serve } from "../sites/serve.ts";
import type { Site } from "../sites/site.ts";
import { anonymousResponse, rightResponse } from "./expected.ts";
import { type Limit, limitFor } from "./limits.ts";

/**
 * `wrong`: the response differs from the origin's. `foreign`: it has a cookie or an echoed value that was made for
 * somebody else. `cookieless`: it lacks the cookie that the origin gives a new guest with a cacheable response.
 * `excepted`: it is the response to an anonymous request, under a limit that the manual states.
 */
export interface Difference {
  readonly kind: "wrong" | "foreign" | "cookieless" | "excepted";
  readonly detail: string;
  /** Present if the kind is `excepted`. */
  readonly limit?: Limit;
}

const COMPARED_HEADERS = ["location", "content-range", "access-control-allow-origin"];

/** How a response differs from the right one, if it does. */
export function differenceIn(run: Run, exchange: Exchange): Difference | undefined {
  const { request, response } = exchange;
  const right = rightResponse(run.site, exchange);
  if (run.site.isDownload) return differenceInDownload(run.site, exchange, right);
  const detail = mismatch(request, response, right);
  if (detail !== undefined) {
    const isAnonymous = mismatch(request, response, anonymousResponse(run.site, exchange)) === undefined;
    const limit = isAnonymous ? limitFor(run, exchange) : undefined;
    return limit === undefined ? { kind: "wrong", detail } : { kind: "excepted", detail, limit };
  }
  if (run.site.route === "same-for-all" && right.headers["set-cookie"] !== undefined) {
    // A new guest's request may be a fill, and then gets the cookie that the origin has made for that.
    const isOfFill = response.headers["set-cookie"] === anonymousResponse(run.site, exchange).headers["set-cookie"];
    if (isOfFill && !/;(?:hit|collapsed)/.test(response.headers["cache-status"] ?? "")) return undefined;
  }
  const foreign = ["set-cookie", ECHO].find(
    (name) => ![undefined, right.headers[name]].includes(response.headers[name]),
  );
  if (foreign !== undefined) return { kind: "foreign", detail: `${foreign}: ${response.headers[foreign]}` };
  // An echoed value may be absent, because a fill is anonymous (docs/reference/caching.md, "Who shares a response").
  if (response.headers["set-cookie"] !== right.headers["set-cookie"]) {
    return { kind: isPrivate(right) ? "wrong" : "cookieless", detail: "the visitor's own cookie is missing" };
  }
  return undefined;
}

/**
 * A download must get the origin's own response, with three choices. If the origin compresses, a cache may hold either
 * representation. If the origin sends no length, a cache may ignore a range, because `Content-Range` needs one. If it
 * stores nothing, it may ignore `If-Modified-Since`, because a date does not say whose response the client has.
 */
function differenceInDownload(site: Site, { request, response }: Exchange, whole: Response): Difference | undefined {
  const { "if-modified-since": _date, ...undated } = request.headers;
  // Only the tier nearest to the client sees the date.
  const nearest = response.headers["cache-status"]?.split(",").at(-1) ?? "";
  const isCached = /;hit|;stored/.test(nearest);
  const rights = (isCached ? [request.headers] : [request.headers, undated]).flatMap((headers) => {
    const { range: _range, ...unranged } = headers;
    const served = [negotiate(site, request, whole), whole].map((held) => serve({ ...request, headers }, held));
    return site.framing === "chunks" ? [...served, serve({ ...request, headers: unranged }, whole)] : served;
  });
  const details = rights.map((right) => firstDifference(response, right));
  const [detail] = details;
  return detail === undefined || details.includes(undefined) ? undefined : { kind: "wrong", detail };
}

/** The first aspect in which a cache's response differs from this one. */
function mismatch(request: Request, received: Response, whole: Response): string | undefined {
  const right = serve(received.status === 200 ? { ...request, headers: {} } : request, whole);
  return firstDifference(received, right);
}

function firstDifference(received: Response, right: Response): string | undefined {
  const [seen, expected] = [aspectsOf(received), aspectsOf(right)];
  const aspect = Object.keys(expected).find((name) => seen[name] !== expected[name]);
  return aspect && `${aspect} is ${excerpt(seen[aspect])}, not ${excerpt(expected[aspect])}`;
}

function aspectsOf({ status, headers, body }: Response): Record<string, string | undefined> {
  if (status === 304 || status === 412) return { status: `${status}` };
  if (status === 416) return { status: "416", "content-range": headers["content-range"] };
  return {
    status: `${status}`,
    "media type": headers["content-type"]?.split(";")[0],
    ...Object.fromEntries(COMPARED_HEADERS.map((name) => [name, headers[name]])),
    "first line": body.split("\n", 1)[0],
    length: `${body.length}`,
    body: withoutNonce(body),
  };
}

const excerpt = (value: string | undefined): string => (value === undefined ? "absent" : `"${value.slice(0, 110)}"`);
