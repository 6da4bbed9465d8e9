// Applies a response to HEAD to the stored response to GET (RFC 9111 section 4.3.5). Equal validators freshen the
// stored response, and different validators make it stale. A response without validators changes nothing, although the
// RFC would freshen: the body may have changed, and the old body would be served as fresh. Nor does a HEAD give the TTL
// of `pageSeconds` to a page that was never read (http/page-marks.ts). That page keeps the TTL that it has.

import { millis } from "../../../config/runtime/units.ts";
import { coversAll } from "../../../control-plane/purge/vector.ts";
import { lacksReading } from "../../http/page-marks.ts";
import { decideStore } from "../../http/store.ts";
import { ageAt } from "../../http/stored-response.ts";
import { headSays, mergeNotModified } from "../../http/validate.ts";
import { variantKey, varyOf } from "../../http/vary.ts";
import { type Entry, purgeTargetOf } from "../../store/entry.ts";
import { arrivalOf, bornAtOfResponse } from "../../upstream/origin-response.ts";
import { isSettling } from "../purges/settling.ts";
import type { ShardRequest } from "../request/shard-request.ts";
import type { UnstoredResult } from "./flight.ts";
import type { FetchPorts } from "./keep.ts";

/** Applies a HEAD's response, if it is for all clients, to the stored response of the same variant. */
export function applyHead(
  ports: Pick<FetchPorts, "store" | "purgeState" | "now">,
  shardRequest: ShardRequest,
  { response: headResponse, seen, vary }: UnstoredResult,
): void {
  const { store, purgeState, now } = ports;
  const names = store.varyOf(shardRequest.key);
  // A response for this client alone says nothing about what other clients get.
  if (names === undefined || shardRequest.personal || vary !== undefined) return;
  const variant = variantKey(names, shardRequest.request.headers);
  const entry = store.inMemory(shardRequest.key, variant);
  if (entry?.kind !== "entry" || purgeState.purges.verdict(entry.target, entry.seen) === "hard") return;
  const bornAt = bornAtOfResponse(headResponse);
  // Ignore a HEAD's response that is older than the stored response.
  if (bornAt < entry.response.freshness.bornAt) return;
  const rowKey = { key: shardRequest.key, url: shardRequest.url, vary: names, variant };
  const put = (update: Partial<Entry>): void => store.update(rowKey, { ...entry, ...update });
  const { response } = entry;

  switch (headSays(response, headResponse)) {
    case "nothing":
      return;
    case "same": {
      // If the shield knows purges that this shard lacks, the shield's stamp could hide a purge that invalidates the
      // stored body.
      if (!coversAll(purgeState.vector, seen)) return;
      if (isSettling(purgeState, entry.target, headResponse.headers, headResponse)) return;
      const headers = mergeNotModified(response, headResponse);
      const renewed = { status: response.status, headers, bornAt, ...arrivalOf(headResponse) };
      const decision = decideStore(
        { method: "GET", url: shardRequest.url, headers: shardRequest.request.headers, personal: false },
        renewed,
        shardRequest.policy,
      );
      // The new headers may forbid storing the response, or move it to another variant.
      if (decision.kind === "refuse" || !isAmong(varyOf(headers), names)) {
        store.delete(rowKey);
      } else if (!lacksReading(renewed, shardRequest.policy, shardRequest.url)) {
        const target = purgeTargetOf(shardRequest.url, { ...response, headers });
        put({ response: { ...response, headers, freshness: decision.freshness }, seen, target, storedAt: now() });
      }
      return;
    }
    case "changed": {
      const { freshness } = response;
      const freshFor = millis(Math.min(freshness.freshFor, ageAt(now(), freshness.bornAt)));
      put({ response: { ...response, freshness: { ...freshness, freshFor, staleWhileRevalidateFor: millis(0) } } });
      return;
    }
  }
}

const isAmong = (vary: ReturnType<typeof varyOf>, names: readonly string[]): boolean =>
  vary.kind === "headers" && vary.names.every((name) => names.includes(name));
