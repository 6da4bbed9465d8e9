// The control API's purges without hubs: the real reader of bodies, limits of tokens and quota.

import { epochMillis } from "../../../config/runtime/units.ts";
import type { TokenRecord } from "../../../control-plane/access/access.ts";
import { limitsOf, mayPurge } from "../../../control-plane/access/token-limits.ts";
import { PurgeQuota } from "../../../control-plane/api/access/purge-quota.ts";
import { readPurgeValue } from "../../../control-plane/api/purges/purge-body.ts";
import { scopeKey } from "../../../control-plane/purge/scope.ts";
import { problemReply, RECEIPT, type Reply } from "../cli/fake-api.ts";

export class PurgeApi {
  /** The keys of the accepted scopes, in order. */
  readonly purged: string[] = [];
  readonly statuses: number[] = [];
  limits: Pick<TokenRecord, "hosts" | "prefixes" | "tags"> = {};
  readonly #quota = new PurgeQuota();

  respond(body: unknown, now = Date.now()): Reply {
    const reply = this.#reply(body, now);
    this.statuses.push(reply.status);
    return reply;
  }

  #reply(body: unknown, now: number): Reply {
    const read = readPurgeValue(body, {});
    if (read.kind === "problem") return { status: read.problem.status, body: read.problem };
    const { scopes } = read.request;
    const outside = scopes.filter(({ scope }) => !mayPurge(this.limits, scope));
    const errors = outside.map(({ pointer }) => ({
      pointer,
      detail: `the token is limited to ${limitsOf(this.limits)}`,
    }));
    if (errors.length > 0) return problemReply("host-not-allowed", "not allowed", errors);
    if (read.request.dryRun) return { status: 200, body: { dryRun: true } };
    const taken = this.#quota.take("relay", scopes.length, undefined, epochMillis(now));
    if (taken.kind === "refused") return { status: 429, body: taken.problem, headers: taken.headers };
    for (const { scope } of scopes) this.purged.push(scopeKey(scope));
    return { status: 200, body: RECEIPT };
  }
}
