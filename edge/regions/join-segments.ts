// Turns a reply that is the head of a large object into the object (segments/large-response.ts). A head may turn out to
// be of no use: the object has changed, or the head is a copy whose bytes the data centre lacks. Its shard is then
// asked for it, and no copy answers by itself, because the same one would be found again.

import { type EpochMillis, millis } from "../../config/runtime/units.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { AdmittedRequest } from "../request/admit.ts";
import { type HeadAnswer, isHeadAnswer } from "../segments/head.ts";
import { type EdgeSegmentPorts, LargeResponse } from "../segments/large-response.ts";
import { NearSegments } from "../segments/near-segments.ts";
import type { RegionsReply } from "../upstream/region-failures.ts";
import { contextOf, type EdgePorts } from "./ask-regions.ts";

export interface JoinPorts {
  readonly now: () => EpochMillis;
  readonly copies: EdgePorts | undefined;
  /** Asks the regions as for the first reply, with these ports for copies. */
  readonly ask: (serving: AdmittedRequest, copies: EdgePorts | undefined) => Promise<RegionsReply>;
  /** The version of a region's ring, and the way to the segments' owners there. */
  readonly ringOf: (region: RegionId) => string;
  readonly ownersIn: (region: RegionId) => EdgeSegmentPorts;
}

/** `reply` to `serving`, with the object in place of a head. */
export async function joinSegments(
  serving: AdmittedRequest,
  reply: RegionsReply,
  ports: JoinPorts,
): Promise<RegionsReply> {
  if (reply.kind !== "answer" || !isHeadAnswer(reply.answer)) return reply;
  const { method, fields, changed = 0 } = serving;
  const context = contextOf(serving, ports.ringOf(reply.region), millis(0));
  const owners = { ...ports.ownersIn(reply.region), near: nearSegmentsOf(reply.answer, ports) };
  const answer = await new LargeResponse(owners, { method, fields, context }, reply.answer).begin();
  if (typeof answer !== "string") return { ...reply, answer };
  const again = answer === "changed" ? { ...serving, changed: changed + 1 } : serving;
  return joinSegments(again, await ports.ask(again, ports.copies && { ...ports.copies, mustConfirm: true }), ports);
}

/** The segments of a head in the data centre's store; undefined if it must not have them. */
function nearSegmentsOf({ segmentsName, facts }: HeadAnswer, { copies, now }: JoinPorts): NearSegments | undefined {
  if (segmentsName === undefined || copies?.store === undefined) return undefined;
  const { store, waitUntil } = copies;
  return new NearSegments({ store, now, waitUntil }, segmentsName, facts.head.segments, facts.head.details.ttl);
}
