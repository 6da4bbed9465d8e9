// Digests of texts, and binary data as text.

/** The lower-case hex SHA-256 of a text in UTF-8. */
export async function sha256(text: string): Promise<string> {
  return hex(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text)));
}

/** Encodes bytes as lower-case hexadecimal. */
export const hex = (data: ArrayBuffer): string => new Uint8Array(data).toHex();

/** Encodes bytes as base64url without padding (RFC 4648 section 5). */
export const base64url = (data: ArrayBuffer | Uint8Array): string =>
  new Uint8Array(data).toBase64({ alphabet: "base64url", omitPadding: true });
