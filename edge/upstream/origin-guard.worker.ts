// Shards up to release 0.17.0 ignore a request's `origin`. If they lack its route, they use the one that matches the URL,
// so a new route's requests would reach another route's origin. A site with several origins therefore sends its contexts
// in a format that those shards decline. The request is repeated in the earlier format if the shard has its route.

import { NODE_URL } from "../../config/node/ask-node.worker.ts";
import type { Node } from "../../config/node/ports.worker.ts";
import type { After } from "../../config/runtime/timers.ts";
import { within } from "../../config/runtime/timers.worker.ts";
import { COMPILED } from "../../config/runtime/version.ts";
import type { Config } from "../../config/schema/schema.ts";
import { SHARD_LIMITS } from "../limits.ts";
import { CONTEXT_FIELD, ORIGIN_CHECKED_FORMAT, type RequestContext } from "../tier/wire.ts";

/** The format in which a context is sent first. An applied version has the same routes on every node. */
export const formatFor = ({ origins }: Config, { handledUnder }: RequestContext): number =>
  (handledUnder?.version ?? COMPILED) === COMPILED && Object.keys(origins).length > 1 ? ORIGIN_CHECKED_FORMAT : 1;

/**
 * Whether a shard would leave a request's route alone. Those releases have no message for that. But `/held` has no
 * effect, and fails on an empty URL only if they look for another route. Never rejects.
 */
export function keepsRoute(shard: Node, context: RequestContext, after: After): Promise<boolean> {
  const headers = { [CONTEXT_FIELD]: JSON.stringify({ ...context, url: "", content: undefined, segment: undefined }) };
  return within(after, SHARD_LIMITS.syncTimeoutMillis, async (signal) => {
    const response = await shard.fetch(`${NODE_URL}/held`, { method: "POST", headers, body: "[]", signal });
    await response.body?.cancel();
    return response.ok;
  }).catch(() => false);
}
