// Derives a record's address in the platform's cache, and encrypts the bytes that are stored there. Other Workers of
// the zone may be able to read and write that cache. So a record's address and encryption key are both derived from the
// cluster key and the record's name. Nobody else can compute either, and a record cannot be decrypted under another
// name.
// **Decided: AES-GCM instead of a signature.** AES-GCM also takes only one pass, and it hides the pages of routes that
// need a token. Each name has its own key, so random nonces do not repeat however many records a deployment writes.

import { base64url } from "../../config/runtime/digest.worker.ts";
import type { StoreRecord } from "./data-centre-store.ts";

const NONCE_BYTES = 12;
/** A record's plain text begins with the length of its head, as 32 bits. */
const LENGTH_BYTES = 4;
const TAG_BYTES = 16;
/**
 * Part of the input for each record's cache URL and key. Change it with the record format, so that old records are not
 * found.
 */
const PURPOSE = "meridian store 1";

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: false, ignoreBOM: true });
let master: { readonly secret: string; readonly key: CryptoKey } | undefined;

/** The address and the encryption key that are derived from a record's name. */
export interface Seal {
  /** The record's secret address: 43 characters that fit into a URL's path. */
  readonly address: string;
  readonly key: Uint8Array;
}

/** Derives a record's secret cache address and encryption key. `names` must identify the record uniquely. */
export async function sealOf(secret: string, names: readonly string[]): Promise<Seal> {
  // No other use of the cluster key has this hash function, so no other use reveals a MAC that is computed here.
  const hmac = { name: "HMAC", hash: "SHA-512" };
  if (master?.secret !== secret)
    master = { secret, key: await crypto.subtle.importKey("raw", encoder.encode(secret), hmac, false, ["sign"]) };
  const mac = await crypto.subtle.sign("HMAC", master.key, encoder.encode(JSON.stringify([PURPOSE, ...names])));
  return { address: base64url(new Uint8Array(mac, 0, 32)), key: new Uint8Array(mac, 32) };
}

const cipherKey = ({ key }: Seal): Promise<CryptoKey> =>
  crypto.subtle.importKey("raw", key, "AES-GCM", false, ["encrypt", "decrypt"]);

/** An upper bound for a record's size after encryption, in bytes. */
export const sealedSize = ({ head, body }: StoreRecord): number =>
  LENGTH_BYTES + 3 * head.length + body.byteLength + TAG_BYTES + NONCE_BYTES;

/** Encrypts a record. Returns the cipher text, followed by its nonce. */
export async function sealed(seal: Seal, { head, body }: StoreRecord): Promise<Uint8Array> {
  const text = encoder.encode(head);
  const length = LENGTH_BYTES + text.byteLength + body.byteLength;
  const bytes = new Uint8Array(length + TAG_BYTES + NONCE_BYTES);
  new DataView(bytes.buffer).setUint32(0, text.byteLength);
  bytes.set(text, LENGTH_BYTES);
  bytes.set(body, LENGTH_BYTES + text.byteLength);
  const iv = crypto.getRandomValues(bytes.subarray(-NONCE_BYTES));
  const cipher = await crypto.subtle.encrypt({ name: "AES-GCM", iv }, await cipherKey(seal), bytes.subarray(0, length));
  bytes.set(new Uint8Array(cipher));
  return bytes;
}

/** Decrypts a record. Undefined unless `bytes` are exactly what `sealed` returned for this seal. */
export async function unsealed(seal: Seal, bytes: Uint8Array): Promise<StoreRecord | undefined> {
  const [cipher, iv] = [bytes.subarray(0, -NONCE_BYTES), bytes.subarray(-NONCE_BYTES)];
  try {
    const plain = await crypto.subtle.decrypt({ name: "AES-GCM", iv }, await cipherKey(seal), cipher);
    const headBytes = new DataView(plain).getUint32(0);
    const head = decoder.decode(new Uint8Array(plain, LENGTH_BYTES, headBytes));
    return { head, body: new Uint8Array(plain, LENGTH_BYTES + headBytes) };
  } catch {
    // The error is an expected result: the bytes were changed, or belong to another name.
    return undefined;
  }
}
