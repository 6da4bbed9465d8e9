// Reduces the encodings that a client accepts to one of six forms (RFC 9110 section 12.5.3). Requests of one form get
// the same variant and look the same to the origin. A preference is preserved only if it contradicts ours (a client
// that prefers gzip to br gets gzip), so browsers with and without zstd share `br`. A client that refuses even the
// identity encoding gets it if there is nothing else: the RFC allows that, and a body is better than an error.

import { memoized } from "../../config/runtime/memoized.ts";
import { membersOf } from "./list.ts";

/**
 * Content encodings that origins send and this runtime can produce, best first: the first that a client accepts is
 * chosen.
 */
export const ENCODINGS = ["br", "zstd", "gzip"] as const;
export type Encoding = (typeof ENCODINGS)[number];

/** All forms of an Accept-Encoding, and therefore all variants that an object can have by encoding. */
export const ACCEPTED_FORMS = ["", "br", "br, gzip", "gzip", "gzip, zstd", "zstd"] as const;
export type AcceptedForm = (typeof ACCEPTED_FORMS)[number];

/** The form of an Accept-Encoding value; "" if no encoding is acceptable. Idempotent, never throws. */
export const acceptedForm: (value: string) => AcceptedForm = memoized((value) => {
  const weights = weightsOf(value);
  // "*" stands for the encodings that are not named.
  const weightOf = (encoding: string): number => weights.get(encoding) ?? weights.get("*") ?? 0;
  // An identity that is not mentioned is the last resort: every accepted encoding is preferred to it.
  const identity = weights.get("identity") ?? 0;
  const accepted = ENCODINGS.filter((encoding, index) => {
    const weight = weightOf(encoding);
    return weight > 0 && weight >= identity && ENCODINGS.slice(index + 1).every((later) => weightOf(later) <= weight);
  });
  // A client that accepts br and zstd equally gets br from us, and at most br or gzip from an origin.
  const told = accepted.includes("br") ? accepted.filter((encoding) => encoding !== "zstd") : accepted;
  return told.sort().join(", ") as AcceptedForm;
});

/** What the platform writes into the Accept-Encoding of every request, whatever the client sent. */
const PLATFORM_VALUES: ReadonlySet<string> = new Set(["br, gzip", "gzip, br"]);

/**
 * The Accept-Encoding that a client sent to the platform; undefined for none. `header` is what has arrived, and
 * `original` is `request.cf.clientAcceptEncoding` (Cloudflare, "HTTP headers"). Without `original`, the platform's
 * value may stand for no header at all, and an unencoded response is right for any client. A narrower value stays: the
 * platform has left it alone, or a team's own Worker has set it because it reads the body.
 */
export function clientAcceptEncoding(header: string | undefined, original: string | undefined): string | undefined {
  if (header === undefined || header === original) return header;
  const isReplaced = PLATFORM_VALUES.has(header) || (original !== undefined && acceptedForm(header) === "br, gzip");
  return isReplaced ? original || undefined : header;
}

/** The encoding in which we encode text for a client of this form; undefined for none. */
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
