// The outline of a response: what is remembered of it to compare it with another one, without its content. Two
// responses agree if they have the same status, media type and redirect target. Their bodies may still differ, because
// the page has changed or has a timestamp, so callers decide what a different body means.

import type { After } from "../../config/runtime/timers.ts";
import { KiB, millis } from "../../config/runtime/units.ts";
import { INTERNAL_PREFIX } from "../../config/schema/reserved-fields.ts";
import type { Body } from "../body/source.ts";
import { gathered } from "../body/whole-body.ts";
import { plainFacts } from "../http/compression.ts";
import { equalsWeakly } from "../http/entity-tag.ts";
import { Fields } from "../http/fields.ts";
import { varyOf } from "../http/vary.ts";
import type { ResponseOutline } from "../tier/wire.ts";
import { targetWithout } from "./redirects.ts";

/** The digest of the body as the origin sent it. As a field, it outlives an encoding, and reaches every tier. */
export const DIGEST_FIELD = `${INTERNAL_PREFIX}digest`;
/** A body is compared if it has at most so many bytes, and arrives so soon after its header. Its client waits for it. */
export const COMPARED_BYTES = 512 * KiB;
const COMPARED_MILLIS = 200;

interface Outlined {
  readonly status: number;
  readonly fields: Fields;
  readonly body?: Body | Uint8Array | undefined;
}

/** `parameters`: those of the visitor's query outside the key, which origins pass on to the target of a redirect. */
export function outlineOf(response: Outlined, parameters: readonly string[] = []): ResponseOutline {
  const { status, fields } = response;
  const vary = varyOf(fields);
  const isWhole = status !== 206 && status !== 304;
  const type = (fields.get("content-type") ?? "").replace(/;.*/s, "").trim().toLowerCase();
  return {
    status: wholeStatus(status),
    type: status === 304 || type === "multipart/byteranges" ? undefined : type,
    location: isRedirect(status) ? targetWithout(fields.get("location") ?? "", parameters) : undefined,
    etag: fields.get("etag"),
    length: status === 200 && !fields.has("content-encoding") ? fields.get("content-length") : undefined,
    digest: isWhole && !isRedirect(status) ? digestOf(response) : undefined,
    allowsOrigins: fields.has("access-control-allow-origin"),
    vary: vary.kind === "fields" ? vary.names : [],
  };
}

/** The status that a request without range and conditions would have got. */
export const wholeStatus = (status: number): number => (status === 206 || status === 304 ? 200 : status);

const isRedirect = (status: number): boolean => status >= 300 && status < 400 && status !== 304;

/** Whether two responses have the same status, media type and redirect target, as far as these are known. */
export const agrees = (one: ResponseOutline, other: ResponseOutline): boolean =>
  one.status === other.status && !differs(one.type, other.type) && !differs(one.location, other.location);

const differs = (one: string | undefined, other: string | undefined): boolean =>
  one !== undefined && other !== undefined && one !== other;

/** Compares the bodies of two responses that agree. Digests come first, because origins reuse entity tags. */
export function compareBodies(one: ResponseOutline, other: ResponseOutline): "same" | "different" | "unknown" {
  if (one.location !== undefined) return "same";
  if (one.digest !== undefined && other.digest !== undefined && codingOf(one.digest) === codingOf(other.digest)) {
    return one.digest === other.digest ? "same" : "different";
  }
  if (differs(one.length, other.length)) return "different";
  if (one.etag === undefined || other.etag === undefined) return "unknown";
  return equalsWeakly(one.etag, other.etag) ? "same" : "different";
}

/** A short name for a response's body, as far as anything tells it from others. */
export const bodyName = ({ digest, etag, length }: ResponseOutline): string => digest ?? etag ?? length ?? "";

/** The response with its body as bytes, if that is short and arrives at once. Never rejects. */
export async function withBodyAtHand<Of extends Outlined & { readonly body: Body }>(response: Of, after: After) {
  const { body } = response;
  if (body.kind !== "stream" || (body.length ?? 0) > COMPARED_BYTES || response.fields.has(DIGEST_FIELD))
    return response;
  return { ...response, body: await gathered(body, COMPARED_BYTES, millis(COMPARED_MILLIS), after) };
}

/** The fields of a response that Meridian is about to encode, with the digest of its body if that is at hand. */
export function withDigest(response: Outlined): Fields {
  const digest = digestOf(response);
  if (digest === undefined) return response.fields;
  const fields = Fields.from(response.fields);
  fields.set(DIGEST_FIELD, digest);
  return fields;
}

const digests = new WeakMap<Uint8Array, string>();

/** The origin's coding, the length and a hash (FNV-1a). Nobody gains from a collision, because origins make the bodies. */
function digestOf({ fields, body }: Outlined): string | undefined {
  const known = fields.get(DIGEST_FIELD);
  if (known !== undefined || plainFacts(fields)?.coding !== undefined) return known;
  const bytes = body instanceof Uint8Array ? body : body?.kind === "bytes" ? body.bytes : undefined;
  if (bytes === undefined || bytes.byteLength > COMPARED_BYTES) return undefined;
  let digest = digests.get(bytes);
  if (digest === undefined) {
    let hash = 0x811c9dc5;
    for (let index = 0; index < bytes.length; index += 1) hash = Math.imul(hash ^ (bytes[index] as number), 0x01000193);
    digest = `${bytes.byteLength}.${(hash >>> 0).toString(36)}`;
    digests.set(bytes, digest);
  }
  return `${fields.get("content-encoding") ?? ""}/${digest}`;
}

const codingOf = (digest: string): string => digest.slice(0, digest.lastIndexOf("/"));
