// Explains which server of an origin with `replicas` would receive a request, and why. The request runs through the
// real rules (upstream/replicas.ts), but is not sent. Rules that depend on the replica's response can only be
// mentioned.

import type { ReplicaChoice } from "../../../config/runtime/explain/explanation-schema.ts";
import type { Coordinates } from "../../../config/runtime/geo/regions.ts";
import { millis } from "../../../config/runtime/units.ts";
import type { PrimaryReason } from "../../http/cache-status.ts";
import { HeadersList } from "../../http/headers-list.ts";
import type { AdmittedRequest } from "../../request/admit.ts";
import { keyOfAdmitted } from "../../request/cache-key.ts";
import { contextOf } from "../../request/context.ts";
import type { UpstreamRequest } from "../../tier/tier.ts";
import { edgeReader } from "../../upstream/edge-reader.ts";
import { type Doubt, fetchFromNearest, type Reader } from "../../upstream/replicas.ts";

const BECAUSE: Readonly<Record<PrimaryReason, string>> = {
  nearest: "it is the nearest server",
  failover: "the nearer replicas fail",
  write: "this request may write",
  wrote: "this client has just written",
  purged: "a purge of the last minute matches this URL",
  changed: "this URL may have changed in the last minute",
  "cut-off": "the region is cut off and may have missed a purge",
  "no-cookies": "a client without cookies cannot show that it has just written",
  cacheable: "the response may be cacheable, and an edge knows no purges",
  checked: "a replica may not have the page or the login yet, and cannot write",
};

/**
 * The servers in the order in which they would be tried. `shard` is the shard that would send the request. Without
 * `shard`, the edge sends it.
 */
export async function chooseServers(
  serving: AdmittedRequest,
  shard: { readonly place: Coordinates; readonly doubt: Doubt | undefined } | undefined,
): Promise<{ readonly names: readonly string[]; readonly choice: ReplicaChoice }> {
  const { admitted, method, headers, arrivedAt } = serving;
  const context = contextOf(serving, "", millis(0));
  const isOwn = admitted.handling !== "lookup";
  const request: UpstreamRequest = {
    method,
    headers,
    context,
    keyed: keyOfAdmitted(admitted, headers),
    vector: context.vector,
    isOwn,
  };
  const { place, doubt } = shard ? { ...shard, doubt: async () => shard.doubt } : edgeReader(request, admitted);
  const reader: Reader = { place, doubt: async (response) => (response ? undefined : doubt()) };
  let names: readonly string[] = [];
  const result = await fetchFromNearest(
    request,
    admitted,
    () => reader,
    async (servers) => {
      names = servers;
      const times = { requestAt: arrivedAt, responseAt: arrivedAt, timings: {} };
      return {
        kind: "response",
        status: 200,
        // A shard is assumed to receive a cacheable response, and an edge a private one.
        headers: HeadersList.from(shard ? [["cache-control", "max-age=60"]] : []),
        body: { kind: "none" },
        origin: servers[0],
        ...times,
      };
    },
  );
  const primary = admitted.route.origin;
  const whyPrimary = result.kind === "response" ? result.whyPrimary : undefined;
  const again = shard ? ", or a response with a tag that was just purged" : ", or a cacheable response";
  const text = whyPrimary
    ? `the primary, because ${BECAUSE[whyPrimary]}`
    : `the nearest replica; ${primary} is tried again after any error but 429${admitted.route.mode === "cache" ? again : ""}`;
  return { names, choice: { primary, whyPrimary, text } };
}
