// What Meridian uses of `node:crypto` in workerd. The platform's own digests cannot hash chunk by chunk synchronously.

declare module "node:crypto" {
  export interface Hash {
    update(chunk: Uint8Array): Hash;
    digest(encoding: "base64url"): string;
  }
  export function createHash(algorithm: "sha256"): Hash;
  export function hash(algorithm: "sha256", bytes: Uint8Array, encoding: "base64url"): string;
}
