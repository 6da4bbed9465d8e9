// Finds the tokens that may purge and will soon expire. A CMS or plugin rarely reports that its token is refused, so
// edited pages would stay old unnoticed. A limited token learns only of tokens within its own limits.

import { LIMITS } from "../../../config/limits.ts";
import { instant, millis } from "../../../config/runtime/units.ts";
import { authorize, recordOf, type TokenRecord } from "../../access/access.ts";
import { coversLimits } from "../../access/token-limits.ts";
import { isWebhook } from "../../access/webhook.ts";
import type { TokenList } from "../../hub/commands.ts";
import type { ActiveToken } from "../../membership/tokens.ts";
import { callHubs } from "../nodes.worker.ts";
import type { ControlPorts } from "../ports.worker.ts";

const DAY_MILLIS = 86_400_000;
/** How long before a token's expiry its owner is warned. */
const WARNING_MILLIS = 30 * DAY_MILLIS;
/** A token with at most this lifetime was made for one job, and is meant to expire. The minute allows for clock skew. */
const MAX_TEMPORARY_MILLIS = DAY_MILLIS + 60_000;

/**
 * Lists expiring webhooks and tokens for `GET /v1/regions`. A list is undefined if it is empty, or if no hub responds
 * in time.
 */
export async function expiringFor(ports: ControlPorts, reader: TokenRecord) {
  const timeout = ports.deadline(millis(LIMITS.gatherTimeoutMillis));
  const late = new Promise<undefined>((resolve) => timeout.addEventListener("abort", () => resolve(undefined)));
  // `CreatedTokens` is bypassed: it would cache this list, and so refuse a token that is created in the next second.
  const listed = await Promise.race([callHubs<TokenList>(ports, ports.ownRegion, { path: "/tokens" }), late]);
  const expiring = (listed?.kind === "response" ? listed.body.tokens : [])
    .filter((token) => purges(token) && !token.replaced && !isTemporary(token))
    .filter((token) => token.expiresAt - ports.now() < WARNING_MILLIS && coversLimits(reader, token));
  return {
    expiringWebhooks: expiriesOf(expiring.filter(isWebhook)),
    expiringTokens: expiriesOf(expiring.filter((token) => !isWebhook(token))),
  };
}

const purges = (token: ActiveToken): boolean => authorize(recordOf(token), ["purge", "webhook"]).kind === "allowed";

const isTemporary = ({ createdAt, validFrom = createdAt, expiresAt }: ActiveToken): boolean =>
  expiresAt - Math.max(createdAt, validFrom) <= MAX_TEMPORARY_MILLIS;

const expiriesOf = (tokens: readonly ActiveToken[]): { name: string; expiresAt: string }[] | undefined =>
  tokens.length === 0 ? undefined : tokens.map(({ name, expiresAt }) => ({ name, expiresAt: instant(expiresAt) }));
