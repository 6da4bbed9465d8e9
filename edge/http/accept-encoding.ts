// Reduces the encodings that a client accepts to one of six forms (RFC 9110 section 12.5.3). Requests of one form get
// the same variant and look the same to the origin. Meridian's order of preference applies unless the client's weights
// contradict it: a client that prefers gzip to br gets gzip. So browsers with and without zstd share `br`. A client
// that refuses even the identity encoding gets it if there is nothing else: the RFC allows that, and a body is better
// than an error.

import { memoized } from "../../config/runtime/memoized.ts";
import { membersOf } from "./list.ts";

/**
 * Content encodings that origins send and this runtime can produce, best first: the first that a client accepts is
 * chosen.
 */
export const ENCODINGS = ["br", "zstd", "gzip"] as const;
export type Encoding = (typeof ENCODINGS)[number];

/**
 * The values to which any Accept-Encoding is reduced, and therefore all variants that an object can have by encoding.
 */
export const ACCEPTED_FORMS = ["", "br", "br, gzip", "gzip", "gzip, zstd", "zstd"] as const;
export type AcceptedForm = (typeof ACCEPTED_FORMS)[number];

/**
 * Reduces an Accept-Encoding value to one of `ACCEPTED_FORMS`; "" if no encoding is acceptable. Idempotent, never
 * throws.
 */
export const acceptedForm: (value: string) => AcceptedForm = memoized((value) => {
  const weights = weightsOf(value);
  // "*" stands for the encodings that are not named.
  const weightOf = (encoding: string): number => weights.get(encoding) ?? weights.get("*") ?? 0;
  // Unless the client names `identity`, every encoding that it accepts is preferred to an unencoded body.
  const identity = weights.get("identity") ?? 0;
  const accepted = ENCODINGS.filter((encoding, index) => {
    const weight = weightOf(encoding);
    return weight > 0 && weight >= identity && ENCODINGS.slice(index + 1).every((later) => weightOf(later) <= weight);
  });
  // Drop zstd if br is accepted, because br would be chosen anyway. The origin is then offered at most br and gzip.
  const told = accepted.includes("br") ? accepted.filter((encoding) => encoding !== "zstd") : accepted;
  return told.sort().join(", ") as AcceptedForm;
});

/** What the platform writes into the Accept-Encoding of every request, whatever the client sent. */
const PLATFORM_VALUES: ReadonlySet<string> = new Set(["br, gzip", "gzip, br"]);

/**
 * The Accept-Encoding that a client really sent; undefined for none. If the platform has overwritten `header` with br
 * and gzip, returns `original`, from `request.cf.clientAcceptEncoding` (Cloudflare, "HTTP headers"). That may be
 * absent, which is safe: an unencoded response suits any client. Any other `header` is kept, because the client or a
 * team's own Worker has set it.
 */
export function clientAcceptEncoding(header: string | undefined, original: string | undefined): string | undefined {
  if (header === undefined || header === original) return header;
  const isReplaced = PLATFORM_VALUES.has(header) || (original !== undefined && acceptedForm(header) === "br, gzip");
  return isReplaced ? original || undefined : header;
}

/** The encoding in which Meridian compresses text for this reduced Accept-Encoding; undefined for none. */
export const chosenEncoding = (form: AcceptedForm): Encoding | undefined =>
  ENCODINGS.find((encoding) => form.split(", ").includes(encoding));

/**
 * The weight of each named encoding. If one is named twice, the last weight counts. An invalid weight counts as 0, because
 * it may be meant as a refusal.
 */
function weightsOf(value: string): Map<string, number> {
  const weights = new Map<string, number>();
  for (const member of membersOf(value)) {
    const [name = "", ...parameters] = member.split(";").map((part) => part.trim().toLowerCase());
    const weight = parameters.find((parameter) => parameter.startsWith("q="))?.slice(2) ?? "1";
    weights.set(name === "x-gzip" ? "gzip" : name, /^(?:0(?:\.\d*)?|1(?:\.0*)?)$/.test(weight) ? Number(weight) : 0);
  }
  return weights;
}
