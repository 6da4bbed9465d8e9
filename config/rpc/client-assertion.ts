// The header in which the local front door passes a client's address to an edge, with a timestamp, signed with the
// cluster key. This file defines the format; each side signs or verifies with its own platform's HMAC. An edge ignores
// an address that is unsigned or old. In tests, the front door may also assert a scheme. That never expires, because a
// busy machine or a wrong clock must not change a request's URL. The header may be reused, because a team's own code
// may call Meridian several times for one request.
//
// Meridian-Internal-Client: v1;<address>;<timestamp in ms>[;<scheme>];<base64url HMAC-SHA256>

/**
 * The header in which the local front door asserts a client's address. An edge ignores it unless its signature is
 * valid.
 */
export const CLIENT_HEADER = "meridian-internal-client";

/**
 * The header in which a test tells its front door the scheme of a request. Outside tests it is ignored. It is never
 * forwarded.
 */
export const SCHEME_HEADER = "meridian-internal-scheme";

/** What the local front door tells an edge about a client, under a signature. */
export interface ClientAssertion {
  /** The client's IP address, without brackets or zone. */
  readonly address: string;
  /** When the front door signed this, in milliseconds since 1970. */
  readonly timestampMillis: number;
  /** The request's scheme, if a test has chosen one. */
  readonly scheme?: "http" | "https" | undefined;
}

export const schemeNamed = (name: unknown): ClientAssertion["scheme"] =>
  name === "http" || name === "https" ? name : undefined;

/**
 * The text to sign with HMAC-SHA256. Both the text and the cluster key are taken as UTF-8, without decoding the key.
 * The prefix keeps signatures for other purposes from being valid here.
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
