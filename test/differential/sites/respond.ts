// A site as a pure function from a request to its whole response. The origin responds with this function, and the
// checks call it with the visitor's own request. So the right response is known without a second request to the origin.

import { MiB } from "../../../config/runtime/units.ts";
import { cookieOf, digest, type HeaderRecord, type Request, type Response } from "../messages.ts";
import { type App, endpointOf } from "./endpoints.ts";
import type { Reading } from "./input.ts";
import { admit, LOGIN_PREFIX } from "./logins.ts";
import { withoutCampaign } from "./routes.ts";
import { hasGuestCookie, SHORT_LIFETIME, type Site } from "./site.ts";

/** The header in which some sites echo the address of the request that they respond to. */
export const ECHO = "x-served-for";

/** The cookie in which some sites give each visitor an id. */
export const GUEST_COOKIE = "visit";

/** All that a site remembers. */
export interface Memory {
  /** How often its content has changed. */
  readonly edition: number;
  /** Whether this target has been requested before. */
  readonly isRepeated: boolean;
  /** How many purges, expiries and publications have passed. */
  readonly period: number;
  /** The number of this request at the origin, from 1. It is the nonce of pages that have one. */
  readonly serial: number;
}

/** The memory for a response that the origin has not sent, but would. Its nonce is 0. */
export const memoryAt = (edition: number, period: number): Memory => ({
  edition,
  period,
  isRepeated: false,
  serial: 0,
});

const nonceLine = (serial: number): string => `nonce ${`${serial}`.padStart(6, "0")}\n`;

/** A body whose nonce, if it has one, is 0. */
export const withoutNonce = (body: string): string => body.replace(/^nonce \d{6}\n/m, nonceLine(0));

/** The response before conditions, ranges and HEAD are applied. */
export function respond(site: Site, request: Request, memory: Memory): Response {
  if (site.app !== undefined) return respondAsApp(site.app, request, memory);
  if (request.target.startsWith(LOGIN_PREFIX)) return admit(request);
  if (site.story === "published" && memory.edition === 0) return notice(404, "no-cache");
  if (site.story === "one-time" && memory.isRepeated) return notice(410, "no-store");
  if (site.story === "failing") return notice(site.status, site.sharedControl);
  const reading = site.input.read(request);
  const isPersonal = site.declaration === "private" || (site.declaration === "members" && reading.role === "member");
  const target = withoutCampaign(request.target);
  const text = `edition ${memory.edition} of ${target} for ${reading.text}${isPersonal ? signatureOf(request) : ""}`;
  const content = `${text}\n${site.hasNonce ? nonceLine(memory.serial) : ""}`;
  const sharedControl = site.story === "expired" && memory.period === 0 ? SHORT_LIFETIME : site.sharedControl;
  const { status, location } = outcomeOf(site, request, reading);
  const control = isPersonal ? site.privateControl : sharedControl;
  const headers = {
    "content-type": site.resource.type,
    ...(control !== undefined && { "cache-control": control }),
    ...(site.declaration === "vary" && { vary: site.input.header }),
    ...(location !== undefined && { location }),
    ...(status === 401 && { "www-authenticate": 'Basic realm="members"' }),
    ...(status === 200 && validatorOf(site, content, memory)),
    // A file server sends a date beside its tag.
    ...(site.robot === "ranges" && site.validator !== "none" && dateOf(memory.edition)),
    ...(site.isDownload && site.validator === "strong" && dateOf(memory.edition)),
    ...extraOf(site, request),
    ...reading.headers,
  };
  return { status, headers, body: padded(content, site.bodyBytes) };
}

function respondAsApp(app: App, request: Request, { isRepeated, serial }: Memory): Response {
  const endpoint = endpointOf(request);
  if (endpoint === undefined) return notice(404, undefined);
  if (endpoint.kind === "one-time" && isRepeated) return notice(410, undefined);
  const { headers, body } = endpoint.contentFor({ ...request, ...app, nonce: nonceLine(serial) });
  return { status: 200, headers: { "content-type": endpoint.resource.type, ...headers }, body };
}

/** The few bodies of robots' files. A run keeps every response, and must not keep megabytes for each. */
const largeBodies = new Map<string, string>();

function padded(content: string, length: number): string {
  const name = `${length} ${content}`;
  const body = largeBodies.get(name) ?? content.padEnd(length, "0123456789");
  if (length > MiB) largeBodies.set(name, body);
  return body;
}

/** A page that a server sends instead of its content. */
export const notice = (status: number, control: string | undefined): Response => ({
  status,
  headers: { "content-type": "text/html", ...(control !== undefined && { "cache-control": control }) },
  body: `The origin's own page for ${status}\n`,
});

/** What a private page shows of its visitor, so that it is wrong if it was made from less than the whole request. */
const signatureOf = ({ address, country, target, headers }: Request): string =>
  ` at ${address} in ${country}, who asked for ${target} with ${headers["user-agent"]} and ${headers.cookie}`;

/** The status, and the target of a redirect. Redirects keep the visitor's campaign. */
function outcomeOf(site: Site, request: Request, reading: Reading): { status: number; location?: string } {
  const target = withoutCampaign(request.target);
  const campaign = request.target.slice(target.length + 1);
  const redirect = (status: number, to: string) => ({
    status,
    location: campaign === "" ? to : `${to}${to.includes("?") ? "&" : "?"}${campaign}`,
  });
  const [canonical = target] = site.targets;
  if (site.hasCanonicalTarget && site.story !== "one-time" && target !== canonical) return redirect(301, canonical);
  const status = reading.role === "stranger" ? site.refusal : site.status;
  return status === 301 || status === 302 ? redirect(status, `/for/${digest(reading.text)}`) : { status };
}

/** A tag follows the body. A date or a reused tag is the same for all versions of one edition, as a file's is. */
function validatorOf({ validator }: Site, text: string, { edition, serial }: Memory): HeaderRecord {
  switch (validator) {
    case "strong":
      return { etag: `"${digest(text)}"` };
    case "weak":
      return { etag: `W/"${digest(text)}"` };
    case "reused":
      return { etag: `"edition-${edition}"` };
    case "changing":
      return { etag: `"response-${serial}"` };
    case "changing-weak":
      return { etag: `W/"response-${serial}"` };
    case "express":
      return { etag: `W/"${sizeOf(text).toString(16)}-18cc251f40${edition}"`, ...dateOf(edition) };
    case "flask":
      return { etag: `"170406720${edition}.0-${sizeOf(text)}-2853441"`, ...dateOf(edition) };
    case "date":
      return dateOf(edition);
    case "none":
      return {};
  }
}

/** The size in a file's tag. Files with different content have different sizes. */
const sizeOf = (text: string): number => Number.parseInt(digest(text), 36) % 1_000_000;

const dateOf = (edition: number): HeaderRecord => ({
  "last-modified": new Date(Date.UTC(2024, 0, 1 + edition)).toUTCString(),
});

function extraOf(site: Site, request: Request): HeaderRecord {
  const { extra } = site;
  const { address } = request;
  if (extra === "echo" && address !== undefined) return { [ECHO]: address };
  if (!hasGuestCookie(site) || cookieOf(request, GUEST_COOKIE) !== undefined) return {};
  const attributes = extra === "http-only-guest-cookie" ? "Path=/; HttpOnly" : "Path=/";
  return { "set-cookie": `${GUEST_COOKIE}=${address ?? "nobody"}; ${attributes}` };
}
