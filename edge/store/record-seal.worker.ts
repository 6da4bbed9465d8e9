// Where a record lies in the platform's cache, and the bytes that stand for it there. Other Workers of the zone may be
// able to read and write that cache. So the address and the key of a record are both derived from the cluster key and
// its name: nobody else can compute either, and a record opens under no other name.
// **Decided: AES-GCM instead of a signature.** It takes one pass too, and also hides pages of routes that need a token.
// Each name has its own key, so random nonces do not repeat however many records a deployment writes.

import { base64url } from "../../config/runtime/digest.worker.ts";
import type { StoreRecord } from "./data-centre-store.ts";

const NONCE_BYTES = 12;
/** The head's length comes first, as 32 bits. */
const LENGTH_BYTES = 4;
const TAG_BYTES = 16;
/** Changes with the format, so that other formats have other addresses. */
const PURPOSE = "meridian store 1";

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: false, ignoreBOM: true });
let master: { readonly secret: string; readonly key: CryptoKey } | undefined;

/** What is derived from a record's name. */
export interface Seal {
  /** 43 characters for the path of a URL. */
  readonly address: string;
  readonly key: Uint8Array;
}

/** `names`: everything that tells a record from all others. */
export async function sealOf(secret: string, names: readonly string[]): Promise<Seal> {
  // No other use of the cluster key has this hash, so none reveals a result of this one.
  const hmac = { name: "HMAC", hash: "SHA-512" };
  if (master?.secret !== secret)
    master = { secret, key: await crypto.subtle.importKey("raw", encoder.encode(secret), hmac, false, ["sign"]) };
  const mac = await crypto.subtle.sign("HMAC", master.key, encoder.encode(JSON.stringify([PURPOSE, ...names])));
  return { address: base64url(new Uint8Array(mac, 0, 32)), key: new Uint8Array(mac, 32) };
}

const cipherKey = ({ key }: Seal): Promise<CryptoKey> =>
  crypto.subtle.importKey("raw", key, "AES-GCM", false, ["encrypt", "decrypt"]);

/** The most bytes that a sealed record takes. */
export const sealedSize = ({ head, body }: StoreRecord): number =>
  LENGTH_BYTES + 3 * head.length + body.byteLength + TAG_BYTES + NONCE_BYTES;

/** The cipher text, followed by its nonce. */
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

/** The record in these bytes; undefined unless they are exactly what `sealed` made with this seal. */
export async function unsealed(seal: Seal, bytes: Uint8Array): Promise<StoreRecord | undefined> {
  const [cipher, iv] = [bytes.subarray(0, -NONCE_BYTES), bytes.subarray(-NONCE_BYTES)];
  try {
    const plain = await crypto.subtle.decrypt({ name: "AES-GCM", iv }, await cipherKey(seal), cipher);
    const headBytes = new DataView(plain).getUint32(0);
    const head = decoder.decode(new Uint8Array(plain, LENGTH_BYTES, headBytes));
    return { head, body: new Uint8Array(plain, LENGTH_BYTES + headBytes) };
  } catch {
    // The error is the result: the bytes were changed, or belong to another name.
    return undefined;
  }
}
