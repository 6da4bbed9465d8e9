// Authenticates traffic between processes: HMAC-SHA256 with the cluster key over the receiving region, the request
// line, every header, a timestamp, a nonce and the body's digest. The receiver refuses messages that are unsigned,
// signed for another region, older than the window or than its own process, or seen before. So a message is valid once,
// at one process: nonces that a process lost when it stopped are older than the next process. Bodies of clients'
// requests stream through and are not covered; every other message carries its digest.

import { LIMITS } from "../limits.ts";
import { base64url } from "../runtime/digest.worker.ts";
import type { RegionId } from "../runtime/geo/regions.ts";
import { ownCopy } from "../runtime/own-copy.ts";
import { MiB } from "../runtime/units.ts";

/**
 * How many nonces a process remembers. Each takes 140 bytes, and is kept for twice a signature's maximum age. Beyond
 * that number requests are refused, so that no replay can pass.
 */
export const PEER_NONCES = 65_536;
/**
 * The largest signed body between local processes, which is buffered to check its digest. The largest purge set fits.
 */
export const INTERNAL_BODY_BYTES = 16 * MiB;

const HEADER = "meridian-internal-signature";
/** The version of the signature's format. Others are refused: all local processes run the same release. */
const VERSION = "v2";
/** Stands in the signature in place of a digest if the body is streamed. */
const STREAM = "stream";
/** The only path whose body may stream unsigned, because it carries clients' uploads between tiers. */
const STREAMING_PATH = "/request";
const encoder = new TextEncoder();
const keys = new Map<string, Promise<CryptoKey>>();

export type PeerRefusal = "unsigned" | "malformed" | "expired" | "replayed" | "forged" | "undigested" | "too-large";

/** The process that verifies: its region, and its start time in milliseconds since 1970. */
export interface PeerSelf {
  readonly region: RegionId;
  readonly startedAt: number;
}

function importKey(secret: string): Promise<CryptoKey> {
  return keys.getOrInsertComputed(secret, () =>
    crypto.subtle.importKey("raw", encoder.encode(secret), { name: "HMAC", hash: "SHA-256" }, false, [
      "sign",
      "verify",
    ]),
  );
}

function fromBase64url(text: string): Uint8Array | undefined {
  // No base64 text has a length of 4n + 1 (RFC 4648 section 4).
  if (!/^[\w-]+$/.test(text) || text.length % 4 === 1) return undefined;
  return Uint8Array.fromBase64(text, { alphabet: "base64url" });
}

/** Headers that the transport may change on the way, so they cannot be signed; none of them is ever trusted. */
const UNSIGNED = new Set([
  HEADER,
  "host",
  "connection",
  "content-length",
  "transfer-encoding",
  "keep-alive",
  "te",
  "upgrade",
]);

interface PeerMessage {
  readonly to: RegionId;
  readonly method: string;
  readonly url: string;
  readonly headers: Headers;
}

/** The values that travel in the signature header and are themselves signed. */
interface Seal {
  /** When the request was signed, in milliseconds since 1970. */
  readonly stamp: string;
  readonly nonce: string;
  readonly digest: string;
}

function canonical({ to, method, url, headers }: PeerMessage, { stamp, nonce, digest }: Seal): Uint8Array {
  const { pathname, search } = new URL(url);
  const lines = [...headers].filter(([name]) => !UNSIGNED.has(name)).map(([name, value]) => `${name}:${value.trim()}`);
  return encoder.encode([VERSION, to, method, pathname + search, stamp, nonce, digest, ...lines.sort()].join("\n"));
}

/** SHA-256 of an empty body, which most requests have. */
const EMPTY_DIGEST = "47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU";

/** SHA-256 of a body in memory; "stream" for any other. */
async function digestOf(body: unknown): Promise<string> {
  if (body === undefined || body === null || body === "") return EMPTY_DIGEST;
  const bytes = typeof body === "string" ? encoder.encode(body) : body;
  if (!(bytes instanceof ArrayBuffer || ArrayBuffer.isView(bytes))) return STREAM;
  return base64url(await crypto.subtle.digest("SHA-256", bytes as BufferSource));
}

/** Signs a request by adding the signature header. `now` is the sender's clock. */
export async function signPeer(
  secret: string,
  message: PeerMessage & { readonly body: unknown },
  now: number,
): Promise<void> {
  const seal = { stamp: `${now}`, nonce: crypto.randomUUID(), digest: await digestOf(message.body) };
  const mac = await crypto.subtle.sign("HMAC", await importKey(secret), canonical(message, seal));
  message.headers.set(HEADER, [VERSION, seal.stamp, seal.nonce, seal.digest, base64url(mac)].join(";"));
}

/** Remembers the nonces of recent signatures, to detect replays. When it is full, requests are refused. */
export class Nonces {
  readonly #seen = new Map<string, number>();

  /** Records `nonce`. Returns false if it was seen before, or if the table is full. */
  admit(nonce: string, now: number): boolean {
    for (const [old, at] of this.#seen) {
      if (now - at <= LIMITS.peerSignatureWindowMillis * 2) break;
      this.#seen.delete(old);
    }
    if (this.#seen.has(nonce) || this.#seen.size >= PEER_NONCES) return false;
    // Without the copy, the substring would keep the whole signature header in memory.
    this.#seen.set(ownCopy(nonce), now);
    return true;
  }
}

const peerNonces = new Nonces();

/** The HMAC-SHA256 of `text` under a secret, in base64url. */
export const makeMac = async (secret: string, text: string): Promise<string> =>
  base64url(await crypto.subtle.sign("HMAC", await importKey(secret), encoder.encode(text)));

/** Whether `mac` (base64url) is the HMAC-SHA256 of `text` under the cluster key. */
export async function verifyMac(secret: string, text: string, mac: string): Promise<boolean> {
  const bytes = fromBase64url(mac);
  return bytes !== undefined && crypto.subtle.verify("HMAC", await importKey(secret), bytes, encoder.encode(text));
}

/**
 * Verifies a request that arrived over the internal port. Returns why it is refused, or the request without its
 * signature. It never throws because of a request's content. If the body's digest was signed, the body is read and
 * compared.
 */
export async function verifyPeer(
  secret: string,
  request: Request,
  now: number,
  self: PeerSelf,
): Promise<{ kind: "refused"; reason: PeerRefusal } | { kind: "peer"; request: Request }> {
  const refused = (reason: PeerRefusal) => ({ kind: "refused", reason }) as const;
  const signature = request.headers.get(HEADER);
  if (signature === null) return refused("unsigned");
  const [version, stamp = "", nonce, digest, mac, ...more] = signature.split(";");
  const macBytes = mac === undefined ? undefined : fromBase64url(mac);
  const isWellFormed = version === VERSION && /^\d{1,15}$/.test(stamp) && more.length === 0;
  if (!isWellFormed || !nonce || !digest || macBytes === undefined) return refused("malformed");
  const signedAt = Number(stamp);
  if (Math.abs(now - signedAt) > LIMITS.peerSignatureWindowMillis) return refused("expired");
  // This process does not know which messages its predecessor accepted, so it accepts none from that time.
  if (signedAt < self.startedAt) return refused("expired");
  const { method, url } = request;
  const signed = canonical({ to: self.region, method, url, headers: request.headers }, { stamp, nonce, digest });
  if (!(await crypto.subtle.verify("HMAC", await importKey(secret), macBytes, signed))) return refused("forged");
  if (!peerNonces.admit(nonce, now)) return refused("replayed");
  const headers = new Headers(request.headers);
  headers.delete(HEADER);
  if (digest === STREAM) {
    // Only clients' uploads may stream: messages to hubs and about purges must have a signed body.
    if (new URL(url).pathname !== STREAMING_PATH) return refused("undigested");
    return { kind: "peer", request: new Request(request, { headers }) };
  }
  if (digest === EMPTY_DIGEST && request.body === null)
    return { kind: "peer", request: new Request(request, { headers }) };
  // A body without a length counts as too large: Meridian's own messages always have one.
  const length = request.headers.get("content-length") ?? (request.body === null ? 0 : Number.POSITIVE_INFINITY);
  if (!(Number(length) <= INTERNAL_BODY_BYTES)) return refused("too-large");
  const body = await request.arrayBuffer();
  const isEmpty = body.byteLength === 0;
  if ((isEmpty ? EMPTY_DIGEST : await digestOf(body)) !== digest) return refused("forged");
  const init = { method, headers, redirect: "manual", ...(isEmpty ? {} : { body }) } as const;
  return { kind: "peer", request: new Request(url, init) };
}
