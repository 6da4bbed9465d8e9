// POST /v1/webhooks/{secret}: purges a webhook's fixed scope, whatever the body says. The purge joins a hub's queue of
// changes (hub/owed-changes.ts), which merges a burst, and repeats the purge after its last call (hub/follow-ups.ts).

import { isWebhook, scopesOfLimits } from "../../access/webhook.ts";
import type { OwedChange, OwedResponse } from "../../purge/wire.ts";
import { ACCESS_ROUTES, webhookResponseSchema } from "../access/access-routes.ts";
import { admit } from "../access/admission.worker.ts";
import { discardBody } from "../body.worker.ts";
import { callHubs, problemOf } from "../nodes.worker.ts";
import { problem } from "../problems.ts";
import { jsonResponse, type Mount, mount, problemResponse } from "../route.worker.ts";
import { onSites } from "./purge-body.ts";

const OF_WEBHOOK = { extent: "everywhere", missed: [], isAnnounced: true, isRepeated: true } as const;

export function mountWebhooks(on: Mount): void {
  const { ports } = on;
  mount(on, ACCESS_ROUTES.webhook, async ({ context }) => {
    const admission = await admit(on, context, context.req.param("secret") ?? "", ["webhook"]);
    await discardBody(context.req.raw);
    if (admission.kind === "refused") return problemResponse(admission.problem, admission.headers);
    const { token } = admission;
    if (!isWebhook(token)) {
      const detail = `the token ${token.name} is no webhook, and must not be part of an address: rotate it`;
      return problemResponse(problem("scope-missing", detail));
    }
    // Resolves aliases on each call, because a host may have become one since the webhook was created.
    const scopes = scopesOfLimits(token).flatMap((scope) => onSites(ports.config.aliases, scope));
    const command: OwedChange = { v: 1, scopes, by: token.name, ...OF_WEBHOOK };
    const result = await callHubs<OwedResponse>(ports, ports.ownRegion, { path: "/purges", command });
    if (result.kind !== "response") return problemResponse(problemOf(result));
    // The status is 200 even for a queued purge: some CMSs accept nothing else.
    return jsonResponse(webhookResponseSchema, { state: result.body.state === "accepted" ? "accepted" : "queued" });
  });
}
