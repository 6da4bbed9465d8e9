// Warns that a purge names a local origin's address instead of the CDN's, a usual mistake in a first try.
// An origin with a public name gets no warning, because that name may also be the site's.

import type { Config } from "../../../config/schema/schema.ts";
import type { Scope } from "../../purge/event.ts";
import type { UnsignedReceipt } from "./receipts.ts";

const LOCAL_SERVER = /^(localhost|127\.0\.0\.1|\[::1\]):\d+$/;

/** Returns at most one warning, for the first local origin whose address the purge names. */
export function originWarnings(
  scopes: readonly Scope[],
  { origins }: Config,
): NonNullable<UnsignedReceipt["warnings"]> {
  const named = Object.values(origins)
    .map(({ url }) => new URL(url))
    .filter(({ host }) => LOCAL_SERVER.test(host))
    .find(({ origin }) => scopes.some((scope) => isUnder(origin, scope)));
  if (named === undefined) return [];
  return [{ code: "origin-url", detail: `${named.origin} is your origin. Purge the URL that visitors use.` }];
}

function isUnder(origin: string, scope: Scope): boolean {
  if (scope.kind === "url") return scope.url.startsWith(`${origin}/`);
  return scope.kind === "prefix" && `${scope.prefix}/`.startsWith(`${origin}/`);
}
