// The origins that a request may go to, in the order in which they are tried (origin/health/failover.ts). Origins with
// `balance` are ordered by weighted rendezvous hashing of a key: equal keys have equal orders, and if an origin is
// added, removed or failing, only its own share of the keys moves. Backups follow in the configured order. **Decided: a
// shared fill goes by its cache key.** Revalidations and segments then reach the origin that sent the entity tag,
// although mirrors of a site often differ in their tags. The cache key itself does not depend on the origin.

import { clientNetwork } from "../../config/runtime/geo/ip-network.ts";
import { hash32 } from "../../config/runtime/hash.ts";
import type { Config, Origin } from "../../config/schema/schema.ts";
import { cookieValue } from "../request/cookies.ts";
import type { UpstreamRequest } from "../tier/tier.ts";

/** The names of the origins for a request with this key. `name`: the route's origin, which must be configured. */
export function originOrder(name: string, { origins }: Pick<Config, "origins">, key: string): readonly string[] {
  const { balance, backups = [] } = origins[name] ?? {};
  if (balance === undefined) return [name, ...backups];
  const drawn = Object.entries(balance).flatMap(([origin, weight]) =>
    weight > 0 ? [{ origin, lot: -Math.log(uniform(key, origin)) / weight }] : [],
  );
  return [...drawn.sort((a, b) => a.lot - b.lot).map(({ origin }) => origin), ...backups];
}

/** A number between 0 and 1, exclusive, determined by key and origin. */
const uniform = (key: string, origin: string): number => (hash32(key, hash32(origin)) + 0.5) / 2 ** 32;

/**
 * The key by which `originOrder` balances a request: a shared fill's cache key, or else the `sticky` address or cookie,
 * or else the request's id.
 */
export function orderKey(
  { context, headers, keyed, isOwn }: Pick<UpstreamRequest, "context" | "headers" | "keyed" | "isOwn">,
  sticky: Origin["sticky"],
): string {
  if (!context.passes && !isOwn) return keyed.key;
  const { address } = context.client;
  const value =
    sticky === "client"
      ? address && clientNetwork(address)
      : sticky === undefined
        ? undefined
        : cookieValue(headers, sticky.cookie);
  return value ?? context.requestId;
}
