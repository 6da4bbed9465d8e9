// Compares an answer with what the origin sends for that very request. A cache may ignore a condition or a range, so
// the whole response is right as well. Nothing here depends on how a cache works.

import { isPrivate, type Request, type Response } from "../messages.ts";
import type { Exchange } from "../play.ts";
import { ECHO, respond } from "../sites/respond.ts";
import { serve } from "../sites/serve.ts";
import type { Site } from "../sites/site.ts";

/**
 * `wrong`: the answer differs from the origin's. `foreign`: it has a cookie or an echoed value that was made for
 * somebody else. `excepted`: a limit in docs/caching-rules.md, at a site without `Vary`. A member got the guests'
 * script, style sheet or image, or a visitor got what a request without a needed field gets, with the same status and type.
 */
export interface Difference {
  readonly kind: "wrong" | "foreign" | "excepted";
  readonly detail: string;
}

const COMPARED_FIELDS = ["location", "content-range", "access-control-allow-origin"];

/** The whole response that the origin makes for an exchange's request. */
export const rightResponse = (site: Site, { request, edition }: Exchange): Response =>
  respond(site, request, { edition, isRepeated: false });

/** How an answer differs from the right one, if it does. */
export function differenceIn(site: Site, exchange: Exchange): Difference | undefined {
  const { request, answer } = exchange;
  const right = rightResponse(site, exchange);
  const detail = mismatch(request, answer, right);
  if (detail !== undefined) return { kind: isExcepted(site, exchange) ? "excepted" : "wrong", detail };
  const foreign = ["set-cookie", ECHO].find((name) => ![undefined, right.fields[name]].includes(answer.fields[name]));
  if (foreign !== undefined) return { kind: "foreign", detail: `${foreign}: ${answer.fields[foreign]}` };
  if (isPrivate(right) && answer.fields["set-cookie"] !== right.fields["set-cookie"]) {
    return { kind: "wrong", detail: "the visitor's own cookie is missing" };
  }
  return undefined;
}

function isExcepted(site: Site, exchange: Exchange): boolean {
  const isAsset = site.declaration === "members" && site.resource.isEmbedded;
  if (!isAsset && !(site.declaration === "silent" && site.input.name.startsWith("required"))) return false;
  const { request, answer } = exchange;
  const forGuests = rightResponse(site, { ...exchange, request: { ...request, fields: {} } });
  const right = rightResponse(site, exchange);
  const isAlike = (name: string) => right.fields[name] === forGuests.fields[name];
  const differsOnlyInBody = right.status === forGuests.status && ["content-type", "location"].every(isAlike);
  return (isAsset || differsOnlyInBody) && mismatch(request, answer, forGuests) === undefined;
}

/** The first aspect in which an answer is not this response. */
function mismatch(request: Request, answer: Response, whole: Response): string | undefined {
  const right = serve(answer.status === 200 ? { ...request, fields: {} } : request, whole);
  const [seen, expected] = [aspectsOf(answer), aspectsOf(right)];
  const aspect = Object.keys(expected).find((name) => seen[name] !== expected[name]);
  return aspect && `${aspect} is ${excerpt(seen[aspect])}, not ${excerpt(expected[aspect])}`;
}

function aspectsOf({ status, fields, body }: Response): Record<string, string | undefined> {
  if (status === 304) return { status: "304" };
  return {
    status: `${status}`,
    "media type": fields["content-type"]?.split(";")[0],
    ...Object.fromEntries(COMPARED_FIELDS.map((name) => [name, fields[name]])),
    "first line": body.split("\n", 1)[0],
    length: `${body.length}`,
    body,
  };
}

const excerpt = (value: string | undefined): string => (value === undefined ? "absent" : `"${value.slice(0, 110)}"`);
