// Asks regions one after the other until one answers. The edge uses it for the regions that may serve a request, and a
// shard for its shield regions. There are four rules:
// 1. If a region does not respond to a probe, the next one is asked, and the region is avoided for a while. The less a
//    region is trusted, the sooner it is given up (region-health.ts). The last region in the list gets full patience,
//    because no other is left.
// 2. A request that must not arrive twice goes only to a region that has just answered a probe, and is never sent
//    again.
// 3. **Decided**: if living regions abort a request `EDGE_LIMITS.brokenOff` times, it is not sent again. The request
//    itself may be the cause, and each region contacts the origin again.
// 4. **Decided**: an overloaded region ends the request, and no other region is asked. The others have other keys
//    stored, so they would pass the load on to the shield and to the origin, and one overloaded region could overload
//    all. Handing over only a few requests is no better: the platform refuses requests before a Durable Object sees
//    them, so the next region can neither report its load nor prefer its own clients.

import { LIMITS } from "../../config/limits.ts";
import { type EpochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import { isIdempotent } from "../http/invalidate.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { RegionReply } from "../tier/tier.ts";
import type { RegionHealth } from "./region-health.ts";

/** The answer of one of the regions, or why there is none. */
export type InOrder<Answer> =
  | {
      readonly kind: "answer";
      readonly answer: Answer;
      readonly onTheWay?: Millis | undefined;
      readonly region: RegionId;
    }
  | { readonly kind: "late" }
  /** A region refused it because it is overloaded. */
  | { readonly kind: "overloaded"; readonly region: RegionId }
  /**
   * A region runs another release, which cannot handle the request. Others may, too, so the caller does without them.
   */
  | { readonly kind: "other-release" }
  /** The request may have been carried out, and must not be sent again. */
  | { readonly kind: "lost-on-the-way" }
  | { readonly kind: "broke-off" }
  /** No region could be reached. `storage`: one of them runs, but cannot use its storage. */
  | { readonly kind: "lost"; readonly storage: boolean };

/**
 * One request, and how to send it. Neither function rejects. `patience`: how long to wait for a response until the
 * region is probed, and then for the probe.
 */
export interface RegionQuestion<Answer> {
  /** Best first. */
  readonly regions: readonly RegionId[];
  /** Whether it must not arrive twice. */
  readonly once: boolean;
  readonly isAlive: (region: RegionId, patience: Millis) => Promise<boolean>;
  readonly ask: (region: RegionId, patience: Millis) => Promise<RegionReply<Answer>>;
}

/**
 * Whether a request must not be sent twice: repeating it may repeat its effect, or it has an upload, which can be read
 * only once.
 */
export const mustArriveOnce = ({ method, upload }: { readonly method: string; readonly upload?: unknown }): boolean =>
  upload !== undefined || !isIdempotent(method);

/** Asks the regions in order. */
export async function askInOrder<Answer>(
  { regions, once, isAlive, ask }: RegionQuestion<Answer>,
  { health, now }: { readonly health: RegionHealth; readonly now: () => EpochMillis },
): Promise<InOrder<Answer>> {
  let brokenOff = 0;
  let storage = false;
  for (const region of regions) {
    const sentAt = now();
    const trusted = health.asked(region, sentAt);
    const patience = region === regions.at(-1) ? millis(LIMITS.aliveProbeAfterMillis) : trusted;
    const reply: RegionReply<Answer> =
      once && !(await isAlive(region, patience)) ? { kind: "lost", unsent: true } : await ask(region, patience);
    if (reply.kind === "lost") health.failed(region, now());
    else if (reply.kind !== "late") {
      const onTheWay = reply.kind === "answer" ? reply.onTheWay : undefined;
      health.answered(region, { sentAt, at: now(), onTheWay });
    }
    switch (reply.kind) {
      case "answer":
      case "overloaded":
        return { ...reply, region };
      case "late":
      case "other-release":
        return reply;
      case "lost":
        if (once && !reply.unsent) return { kind: "lost-on-the-way" };
        storage ||= reply.storage === true;
        break;
      case "refused":
        if (once) return { kind: "lost-on-the-way" };
        brokenOff += reply.sent ?? 1;
        if (brokenOff >= EDGE_LIMITS.brokenOff) return { kind: "broke-off" };
        break;
    }
  }
  return brokenOff > 0 ? { kind: "broke-off" } : { kind: "lost", storage };
}
