// Makes a token for a deployment's secret API_TOKENS. Tokens that are created at run time are made by the control API.

import { createHash, randomBytes } from "node:crypto";
import type { TokenRecord } from "../../access/access.ts";

export function makeToken(record: Omit<TokenRecord, "sha256">): {
  readonly token: string;
  readonly record: TokenRecord;
} {
  // 256 random bits cannot be guessed, so a plain digest is enough (a slow hash protects only values that people
  // choose).
  const token = `mrd_${randomBytes(32).toString("base64url")}`;
  const { name, scopes, hosts } = record;
  const sha256 = createHash("sha256").update(token).digest("hex");
  return { token, record: { name, sha256, scopes, hosts } };
}
