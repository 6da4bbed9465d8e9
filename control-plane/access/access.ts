// Authorization. API tokens are stored as SHA-256 digests, each with a name and scopes. This file parses the secret
// API_TOKENS, finds a request's token and reports missing scopes. It sees only digests: the caller hashes the token.
// token-limits.ts decides what a token may purge and see.

import { parseJson } from "../../config/runtime/parse-json.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import { ACCESS_SCOPES, type AccessScope } from "../../config/schema/control-access.ts";
import type { TokenGrant, TokenRights } from "../purge/event.ts";
import { parseHostScope } from "../purge/scope.ts";
import { webhookError } from "./webhook.ts";

/**
 * The maximum number of tokens in the secret API_TOKENS; `TOKEN_HOSTS` limits the hosts of each. Each request is
 * compared with every token.
 */
export const MAX_API_TOKENS = 256;
const TOKEN_HOSTS = 256;

/** A stored token: `sha256` is the lower-case hex digest of its text. */
export interface TokenRecord
  extends Pick<TokenGrant, "name" | "sha256" | "prefixes" | "tags" | "firstCreatedAt" | "validFrom"> {
  readonly scopes: readonly AccessScope[];
  /**
   * The hosts whose URLs the token may purge and inspect: exact names, or `*.example.com` for subdomains. Absent: any
   * host.
   */
  readonly hosts?: readonly string[];
  /**
   * The token's id at the hubs. Only tokens created at run time have an id, `prefixes` or `tags` (`shop-*` is a
   * wildcard).
   */
  readonly id?: string;
  readonly createdAt?: EpochMillis;
  readonly expiresAt?: EpochMillis;
}

/**
 * When a token was first created; rotating its secret keeps this time. Undefined unless the token was created at run
 * time.
 */
export const namedAt = (token: Pick<TokenRecord, "createdAt" | "firstCreatedAt">): EpochMillis | undefined =>
  token.firstCreatedAt ?? token.createdAt;

/** Converts a token from a hub's log for authorization, dropping the scopes that this release does not know. */
export const recordOf = <Token extends TokenRights>(
  token: Token,
): Omit<Token, "scopes"> & Pick<TokenRecord, "scopes"> => ({
  ...token,
  scopes: token.scopes.filter((scope): scope is AccessScope => (ACCESS_SCOPES as readonly string[]).includes(scope)),
});

/** The tokens in the secret API_TOKENS, or why it is invalid. */
export type ParsedTokens =
  | { readonly kind: "tokens"; readonly tokens: readonly TokenRecord[] }
  | { readonly kind: "invalid"; readonly detail: string };

/**
 * Reads the JSON of the secret API_TOKENS. One invalid record makes all of it invalid: a partial list would surprise
 * later.
 */
export function parseTokens(json: string): ParsedTokens {
  // A secret that was piped from a file may begin with a byte order mark.
  const list = parseJson(json.trim());
  if (list === undefined) return invalid("API_TOKENS is not JSON");
  if (!Array.isArray(list) || list.length > MAX_API_TOKENS) {
    return invalid(`API_TOKENS is not a list of at most ${MAX_API_TOKENS} tokens`);
  }
  const names = new Set<string>();
  for (const [index, record] of list.entries()) {
    const error = errorOf(record);
    if (error !== undefined) return invalid(`API_TOKENS[${index}]: ${error}`);
    // Names identify the requester in receipts, and scope idempotency keys to a token.
    if (names.has(record.name)) return invalid(`API_TOKENS[${index}]: the name ${record.name} occurs twice`);
    names.add(record.name);
  }
  return { kind: "tokens", tokens: (list as TokenRecord[]).map(withNormalizedHosts) };
}

/**
 * Parses the variable (`digest:expiry`) that defines `deploy`'s temporary token. `deploy` uses the token to purge and
 * prefetch a site before taking over its traffic, even if the user has no API token. This adds no risk: anyone who can
 * set the variable could also replace the code.
 */
export function runTokenIn(variable = ""): TokenRecord | undefined {
  const [, sha256, expiry] = /^([0-9a-f]{64}):(\d+)$/.exec(variable) ?? [];
  if (sha256 === undefined) return undefined;
  return { name: "meridian-deploy", sha256, scopes: ["purge"], expiresAt: Number(expiry) as EpochMillis };
}

/** Hosts are compared with those of purges, which are normalized: `bücher.example.` becomes `xn--bcher-kva.example`. */
function withNormalizedHosts(record: TokenRecord): TokenRecord {
  if (record.hosts === undefined) return record;
  const hosts = record.hosts.map((host) => {
    const parsed = parseHostScope(host);
    return parsed.kind === "scope" && parsed.scope.kind === "host" ? parsed.scope.host : host;
  });
  return { ...record, hosts };
}

const invalid = (detail: string): ParsedTokens => ({ kind: "invalid", detail });

function errorOf(record: unknown): string | undefined {
  if (typeof record !== "object" || record === null) return "not an object";
  const { name, sha256, scopes, hosts } = record as Record<string, unknown>;
  if (typeof name !== "string" || !/^[\w.@-]{1,64}$/.test(name)) return "name: 1 to 64 letters, digits or . @ _ -";
  if (typeof sha256 !== "string" || !/^[0-9a-f]{64}$/.test(sha256)) return "sha256: 64 lower-case hex digits";
  if (!Array.isArray(scopes) || scopes.length === 0) return "scopes: a non-empty list";
  for (const scope of scopes)
    if (!ACCESS_SCOPES.includes(scope)) return `scopes: each one of ${ACCESS_SCOPES.join(", ")}`;
  const ofWebhook = webhookError({ scopes, hosts: Array.isArray(hosts) ? hosts : undefined });
  if (ofWebhook !== undefined || hosts === undefined) return ofWebhook;
  if (!Array.isArray(hosts) || hosts.length === 0 || hosts.length > TOKEN_HOSTS) {
    return `hosts: a list of 1 to ${TOKEN_HOSTS} names`;
  }
  for (const host of hosts) {
    if (typeof host !== "string" || !/^(\*\.)?[^*/:\sA-Z]+$/.test(host)) {
      return "hosts: lower-case names without port, or *. and a name";
    }
  }
  return undefined;
}

/**
 * The record with this digest. All records are compared in full, so that timing does not reveal how close a guess was.
 */
export function findToken(tokens: readonly TokenRecord[], digest: string): TokenRecord | undefined {
  let found: TokenRecord | undefined;
  for (const record of tokens) {
    let difference = record.sha256.length ^ digest.length;
    for (let index = 0; index < record.sha256.length; index++) {
      difference |= record.sha256.charCodeAt(index) ^ digest.charCodeAt(index);
    }
    if (difference === 0) found = record;
  }
  return found;
}

/** The token of an `Authorization` header (RFC 6750 section 2.1); undefined if there is none of the scheme Bearer. */
export const bearerToken = (header: string | null | undefined): string | undefined =>
  /^bearer +([\w\-.~+/]+=*) *$/i.exec(header ?? "")?.[1];

/** The result of an access check. If denied, any one of the scopes in `missing` would suffice. */
export type Authorization =
  { readonly kind: "allowed" } | { readonly kind: "denied"; readonly missing: readonly AccessScope[] };

/** Whether the token has one of the sufficient scopes. `admin` always suffices. */
export function authorize(record: Pick<TokenRecord, "scopes">, enough: readonly AccessScope[]): Authorization {
  const allowed = record.scopes.includes("admin") || enough.some((scope) => record.scopes.includes(scope));
  return allowed ? { kind: "allowed" } : { kind: "denied", missing: enough };
}
