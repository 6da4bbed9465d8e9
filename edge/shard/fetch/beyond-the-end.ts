// A request's conditions take precedence over its range (RFC 9110 section 13.2.2). But a 416 has no validators, so a
// shard cannot evaluate the conditions that it has withheld from the origin. The shard then requests the first byte,
// whose response has validators. A client that resumes a finished download gets its 304 or 412 this way.

import { discard, NO_BODY } from "../../body/source.ts";
import { HeadersList } from "../../http/headers-list.ts";
import { conditionsForOrigin, evaluateUnstored } from "../../http/unstored-conditions.ts";
import { notModifiedHeaders } from "../../http/validate.ts";
import type { UpstreamRequest, UpstreamResponse } from "../../tier/tier.ts";
import type { Fetch, FetchPorts } from "./keep.ts";

const EVALUATED = ["if-match", "if-unmodified-since", "if-none-match"];
const CONDITIONS = [...EVALUATED, "if-modified-since", "if-range"];

/** Whether a fetch has got a 416, and its client has a condition that the origin has not seen. */
export function hidesCondition({ whole, own, part }: Fetch, { status }: UpstreamResponse): boolean {
  if (status !== 416 || part === undefined || whole.context.tier !== "shard") return false;
  const seen = own === "whole" ? conditionsForOrigin(whole.headers) : new HeadersList();
  return EVALUATED.some((name) => whole.headers.has(name) && !seen.has(name));
}

/** The 304 or 412 that replaces the 416 to `sent`; undefined if the 416 stands. */
export async function responseByConditions(
  { upstream }: Pick<FetchPorts, "upstream">,
  { whole, own }: Fetch,
  sent: UpstreamRequest,
): Promise<UpstreamResponse | undefined> {
  const headers = sent.headers.only((name) => !CONDITIONS.includes(name));
  headers.set("range", "bytes=0-0");
  const first = await upstream({ ...sent, headers, stored: undefined });
  if (first.kind === "failure") return undefined;
  discard(first.body);
  const verdict = evaluateUnstored(whole.headers, first, own === "whole" ? "whole" : "fill");
  if (verdict === "proceed") return undefined;
  if (verdict === "precondition-failed") return { ...first, status: 412, headers: new HeadersList(), body: NO_BODY };
  return { ...first, status: 304, headers: notModifiedHeaders(first.headers), body: NO_BODY };
}
