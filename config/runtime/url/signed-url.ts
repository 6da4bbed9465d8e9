// The format of signed URLs, for signers (`meridian sign`, a site's own code) and for the edge, which verifies them.
// This file defines the parameters and the signed text; the signature itself needs a platform's HMAC.
//
//   URL        https://HOST/PATH?QUERY&meridian-expires=SECONDS&meridian-key=ID[&meridian-prefix=/FOLDER/][&meridian-address=1]
//              &meridian-signature=SIGNATURE
//   cookie     meridian-signature=meridian-expires=SECONDS&meridian-key=ID&...   (the same parameters, for players that drop queries)
//   SIGNATURE  base64url without padding of HMAC-SHA256 over the lines of `signedUrlText`, keyed by the UTF-8 bytes of the secret
//
// PATH and QUERY are signed as config/runtime/url/normal-url.ts spells them, which is how they are written if they are
// plain. Brackets in a query count as their escapes: whichever of the two a client sends, the signature is the same.
// The edge also accepts a signature over the spelling in the link (edge/action/signed-url.ts).

/** The query parameters of a signed URL, in order. They are removed before the cache and the origin see a URL. */
export const SIGNATURE_PARAMETERS = {
  expires: "meridian-expires",
  key: "meridian-key",
  prefix: "meridian-prefix",
  address: "meridian-address",
  signature: "meridian-signature",
} as const;

/** The cookie that may carry the parameters in place of the query. */
export const SIGNATURE_COOKIE = "meridian-signature";

/** The permission that a signature grants. */
export interface Grant {
  /**
   * The host, with its port unless that is the scheme's default. The scheme is not signed, so a redirect to https keeps
   * a URL valid.
   */
  readonly host: string;
  readonly scope:
    | { readonly kind: "url" /** Path and query without `SIGNATURE_PARAMETERS`. */; readonly target: string }
    | { readonly kind: "prefix" /** The signed folder; ends in "/". */; readonly prefix: string };
  /** The expiry time, in seconds since 1970. */
  readonly expires: number;
  /**
   * The only client that may use the signature, as `clientNetwork` (ip-network.ts) returns it: an IPv4 address, or an
   * IPv6 /64.
   */
  readonly network?: string | undefined;
}

/**
 * A path and query as they are signed, with brackets escaped. `target` must be normalized, and without
 * `SIGNATURE_PARAMETERS`.
 */
export const signedTarget = (target: string): string => target.replaceAll("[", "%5B").replaceAll("]", "%5D");

/**
 * The text whose UTF-8 bytes are signed. Its first line keeps a signature made for another purpose from being accepted.
 */
export const signedUrlText = ({ host, scope, expires, network }: Grant): string =>
  [
    "meridian-signed-url-v1",
    host,
    scope.kind === "url" ? `url ${scope.target}` : `prefix ${scope.prefix}`,
    `${expires}`,
    network ?? "-",
  ].join("\n");

/**
 * Formats a signature, its expiry and its scope as a query string. The same text can be the value of
 * `SIGNATURE_COOKIE`.
 */
export function signatureParameters(grant: Grant, keyId: string, signature: string): string {
  const names = SIGNATURE_PARAMETERS;
  return [
    `${names.expires}=${grant.expires}`,
    `${names.key}=${keyId}`,
    ...(grant.scope.kind === "prefix" ? [`${names.prefix}=${grant.scope.prefix}`] : []),
    ...(grant.network === undefined ? [] : [`${names.address}=1`]),
    `${names.signature}=${signature}`,
  ].join("&");
}

export const SIGNATURE_NAMES: ReadonlySet<string> = new Set(Object.values(SIGNATURE_PARAMETERS));

/**
 * A URL or a path as people may see it: without the parameters of a signature, also if their names are written with
 * escapes.
 */
export function withoutSignature(text: string): string {
  const start = text.indexOf("?");
  // Most queries have neither a parameter of a signature nor an escape.
  if (start < 0 || !/meridian-|%/.test(text)) return text;
  const unescaped = (name = "") =>
    name.replace(/%([0-9a-f]{2})/gi, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)));
  const shown = text
    .slice(start + 1)
    .split("&")
    .filter((parameter) => !SIGNATURE_NAMES.has(unescaped(parameter.split("=", 1)[0])));
  return text.slice(0, start) + (shown.join("") === "" ? "" : `?${shown.join("&")}`);
}

export const KEY_ID = /^[A-Za-z0-9_-]{1,32}$/;

/** Folders that can be signed: whole path segments, without characters that would end a query parameter or a cookie. */
export const SIGNABLE_PREFIX = /^\/(?:[^?#&;,"\s\\]*\/)?$/;
