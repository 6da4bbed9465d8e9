// How the local front door passes a client's address to an edge: one header with the address, a timestamp and a
// signature with the cluster key. The format is defined here for both sides; signing and verifying need a platform's
// HMAC and are in their shells. An edge ignores an address that is unsigned or old. Only the door of a run for tests
// asserts a scheme, for which the signature is enough: a busy machine or a wrong clock must not change a request's URL.
// The header may be used more than once, because a team's own code may call Meridian several times for one request.
//
// Meridian-Internal-Client: v1;<address>;<timestamp in ms>[;<scheme>];<base64url HMAC-SHA256>

/** The header, in lower case. Data ports remove it from clients' requests if it does not verify. */
export const CLIENT_HEADER = "meridian-internal-client";

/**
 * The header in which a test tells its front door the scheme of a request. Other doors ignore it, and all remove it.
 */
export const SCHEME_HEADER = "meridian-internal-scheme";

/** What an assertion states. */
export interface ClientAssertion {
  /** IPv4 or IPv6 in text form, without brackets or zone. */
  readonly address: string;
  /** Milliseconds since 1970 by the front door's clock. */
  readonly timestampMillis: number;
  /** Present if a test has named the request's scheme. */
  readonly scheme?: "http" | "https" | undefined;
}

/** The scheme of this name; undefined if there is none. */
export const schemeNamed = (name: unknown): ClientAssertion["scheme"] =>
  name === "http" || name === "https" ? name : undefined;

/**
 * The text whose UTF-8 bytes are signed: HMAC-SHA256, keyed by the UTF-8 bytes of the cluster key as written. Its first
 * part makes signatures for other purposes with the same key invalid here.
 */
export const signedText = (assertion: ClientAssertion): string =>
  ["meridian-client-v1", ...partsOf(assertion)].join("|");

const partsOf = ({ address, timestampMillis, scheme }: ClientAssertion): readonly (string | number)[] =>
  scheme === undefined ? [address, timestampMillis] : [address, timestampMillis, scheme];

/** The header's value. `signature` is base64url without padding. */
export const formatClientAssertion = (assertion: ClientAssertion, signature: string): string =>
  ["v1", ...partsOf(assertion), signature].join(";");

const PATTERN = /^v1;([0-9A-Fa-f:.]{2,45});(\d{1,15})(?:;(https?))?;([\w-]{43})$/;

/** Parses a header's value; undefined if it has another form. The signature is not verified here. */
export function parseClientAssertion(text: string): (ClientAssertion & { readonly signature: string }) | undefined {
  const [, address, timestamp, scheme, signature] = PATTERN.exec(text) ?? [];
  if (address === undefined || signature === undefined) return undefined;
  return {
    address,
    timestampMillis: Number(timestamp),
    ...(scheme && { scheme: schemeNamed(scheme) }),
    signature,
  };
}
