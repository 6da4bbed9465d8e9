// Requesters whom Cloudflare Access has authenticated in front of the control API. Access signs a JSON Web Token for
// each request, and the configuration says which scopes its subject has. Names begin with `access:`, which no token's
// name can, so that nobody can pose as a person.

import type { Context } from "hono";
import type { CheckedToken, TokenIssuer } from "../../../config/runtime/http/json-web-token.worker.ts";
import { isPlain } from "../../../config/runtime/text/printable.ts";
import type { Config } from "../../../config/schema/schema.ts";
import type { TokenRecord } from "../../access/access.ts";
import { problem, type Result, refusedFor } from "../problems.ts";

/** Verifies a JSON Web Token, like `TokenChecker.check`. */
export type CheckToken = (token: string, issuer: TokenIssuer) => Promise<CheckedToken>;

/**
 * The requester whom Cloudflare Access has authenticated; undefined without an Access token, or if Access is not
 * configured.
 */
export async function teamMember(
  { controlAccess }: Pick<Config, "controlAccess">,
  check: CheckToken,
  context: Context,
): Promise<Result<TokenRecord> | undefined> {
  const assertion = context.req.header("cf-access-jwt-assertion");
  if (assertion === undefined || controlAccess === undefined) return undefined;
  if (isFromAnotherSite(context.req.raw)) {
    return refusedFor(
      problem("cross-site", "a page of another site sent it; only the dashboard may use a person's session"),
    );
  }
  const issuer = `https://${controlAccess.team}`;
  const keys = `${issuer}/cdn-cgi/access/certs`;
  const checked = await check(assertion, { issuer, audience: controlAccess.audience, keys });
  if (checked.kind === "no-keys") {
    return refusedFor(problem("tokens-unverifiable", "the keys of Cloudflare Access cannot be fetched"));
  }
  if (checked.kind === "invalid") return refusedFor(problem("token-unknown", `Cloudflare Access: ${checked.detail}`));
  // The audit log names a person by email address, and a service token by its client id.
  const { email, common_name: clientId } = checked.claims;
  const who = [email, clientId].find((claim): claim is string => typeof claim === "string" && claim !== "");
  if (who === undefined || !isPlain(who)) return refusedFor(problem("token-unknown", "Cloudflare Access names nobody"));
  const name = who.toLowerCase();
  const grant = controlAccess.grants.find((one) => names(one.who.toLowerCase(), name));
  return { kind: "value", value: { name: `access:${name}`.slice(0, 320), sha256: "", scopes: grant?.scopes ?? [] } };
}

const names = (who: string, name: string): boolean =>
  who.startsWith("*@") ? name.endsWith(who.slice(1)) : name === who;

/**
 * Detects cross-site request forgery. A browser adds the person's cookie to another site's POST too, and Cloudflare
 * Access then signs it. Browsers never add a bearer token, so requests with one need no check.
 */
function isFromAnotherSite({ method, headers, url }: Request): boolean {
  if (method === "GET" || method === "HEAD") return false;
  const site = headers.get("sec-fetch-site");
  const origin = headers.get("origin");
  return (site !== null && site !== "same-origin") || (origin !== null && origin !== new URL(url).origin);
}
