// Carries what a URL's first request has shown over to its second, which is usually the fill.
// - A scout's result goes to disk, because the isolate may end before the second request (shelf/scout-notes.ts).
// - The result of a HEAD is kept apart, and counts only for the next HEAD. A mail scanner checks a link that works once,
//   and then its recipient opens it: that GET must still be a scout.

import { outlineOf } from "../../sharing/outline.ts";
import { type Predicted, presentOf, type ScoutNote } from "../../sharing/predictor.ts";
import type { UpstreamAnswer } from "../../tier/tier.ts";
import type { ShardRequest } from "../request/shard-request.ts";
import type { FetchResult } from "./flight.ts";
import { isSmallByHeader } from "./head-as-get.ts";
import type { FetchPorts } from "./keep.ts";
import { cacheable, evidenceOf, isFromOrigin, shareabilityOfAnswer } from "./observations.ts";

type Ports = Pick<FetchPorts, "predictor" | "store" | "knowledge" | "now">;

/** The record of a URL's HEADs. Without a query in its URL, it says nothing about the path (sharing/paths.ts). */
const ofHeads = (asked: ShardRequest): Predicted => ({
  ...asked,
  key: `HEAD ${asked.key}`,
  url: asked.url.replace(/\?.*/s, ""),
});

/** Writes down that a URL waits for its fill. Only the tier that asks the origin does, because all scouts pass it. */
export function noteScout(ports: Ports, asked: Predicted, answer: UpstreamAnswer): void {
  const note = isFromOrigin(answer) ? ports.predictor.noteOf(asked, presentOf(ports)) : undefined;
  if (note !== undefined) ports.store.keepNote(asked.key, note);
}

/** Remembers if a HEAD has found a small cacheable response at an unknown URL. */
export function noteHead(ports: Ports, asked: ShardRequest, result: FetchResult): void {
  const present = presentOf(ports);
  if (result.kind !== "relay" || ports.predictor.knows(asked, present)) return;
  const { answer, seen } = result;
  if (shareabilityOfAnswer(asked, answer).kind !== "shareable" || !isSmallByHeader(answer)) return;
  // Some servers compute the entity tag from the body, which a HEAD lacks.
  const outline = { ...outlineOf(answer, asked.visitor.parameters), etag: undefined };
  ports.predictor.observe(ofHeads(asked), cacheable(asked.visitor, outline), present, evidenceOf(seen, answer));
  noteScout(ports, ofHeads(asked), answer);
}

/** Reminds the predictor of an earlier request for a URL that is not stored. */
export function recallFirstVisit(ports: Ports, asked: ShardRequest): void {
  const { predictor, store } = ports;
  const present = presentOf(ports);
  if (predictor.knows(asked, present)) return;
  const note = store.findNote(asked.key) ?? (asked.request.method === "HEAD" ? noteOfHeads(ports, asked) : undefined);
  if (note !== undefined) predictor.restore(asked, note, present);
}

function noteOfHeads(ports: Ports, asked: ShardRequest): ScoutNote | undefined {
  const heads = ofHeads(asked);
  return ports.predictor.noteOf(heads, presentOf(ports)) ?? ports.store.findNote(heads.key);
}
