// POST /v1/webhooks/{secret}: purges a webhook's fixed scope, whatever the body says. The purge joins a hub's queue of
// changes (hub/owed-changes.ts), which merges a burst, and repeats the purge after its last call (hub/follow-ups.ts).

import { LIMITS } from "../../../config/limits.ts";
import { millis } from "../../../config/runtime/units.ts";
import { isWebhook, scopesOfLimits } from "../../access/webhook.ts";
import type { TokenList } from "../../hub/commands.ts";
import type { OwedChange, OwedResponse } from "../../purge/wire.ts";
import { ACCESS_ROUTES, webhookAnswerSchema } from "../access/access-routes.ts";
import { admit } from "../access/admission.worker.ts";
import { discardBody } from "../body.worker.ts";
import { askHubs, problemOf } from "../nodes.worker.ts";
import { problem } from "../problems.ts";
import { jsonResponse, type Mount, mount, problemResponse } from "../route.worker.ts";
import { onSites } from "./purge-body.ts";

const OF_WEBHOOK = { extent: "everywhere", missed: [], isAnnounced: true, isRepeated: true } as const;

/** Mounts /v1/webhooks. */
export function mountWebhooks(on: Mount): void {
  const { ports } = on;
  mount(on, ACCESS_ROUTES.webhook, async ({ context }) => {
    const admission = await admit(on, context, context.req.param("secret") ?? "", ["webhook"]);
    await discardBody(context.req.raw);
    if (admission.kind === "refused") return problemResponse(admission.problem, admission.fields);
    const { token } = admission;
    if (!isWebhook(token)) {
      const detail = `the token ${token.name} is no webhook, and must not be part of an address: rotate it`;
      return problemResponse(problem("scope-missing", detail));
    }
    // A host may have become an alias since the webhook was created.
    const scopes = scopesOfLimits(token).flatMap((scope) => onSites(ports.config.aliases, scope));
    const command: OwedChange = { v: 1, scopes, by: token.name, ...OF_WEBHOOK };
    const answer = await askHubs<OwedResponse>(ports, ports.ownRegion, { path: "/purges", command });
    if (answer.kind !== "answer") return problemResponse(problemOf(answer));
    // Some CMSs take only 200 for success.
    return jsonResponse(webhookAnswerSchema, { state: answer.body.state === "accepted" ? "accepted" : "queued" });
  });
}

/** A CMS does not report that its webhook is refused, so its owner is warned this long before. */
const WARNING_MILLIS = 30 * 86_400_000;

/** The webhooks that expire soon. Undefined if there are none, or if no hub lists them in time. */
export async function expiringWebhooks({ ports }: Mount): Promise<{ name: string; expiresAt: string }[] | undefined> {
  const patience = ports.deadline(millis(LIMITS.gatherTimeoutMillis));
  const late = new Promise<undefined>((resolve) => patience.addEventListener("abort", () => resolve(undefined)));
  // Not through `CreatedTokens`: it would keep this list, and refuse a token that is created in the next second.
  const listed = await Promise.race([askHubs<TokenList>(ports, ports.ownRegion, { path: "/tokens" }), late]);
  const expiring = (listed?.kind === "answer" ? listed.body.tokens : [])
    .filter((token) => isWebhook(token) && !token.replaced && token.expiresAt - ports.now() < WARNING_MILLIS)
    .map(({ name, expiresAt }) => ({ name, expiresAt: new Date(expiresAt).toISOString() }));
  return expiring.length > 0 ? expiring : undefined;
}
