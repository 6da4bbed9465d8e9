// What nodes of the simulation send each other, as its receiver gets it.

import type { Route } from "../../config/schema/schema.ts";
import { type Body, discard } from "../../edge/body/source.ts";
import type { HeadersList } from "../../edge/http/headers-list.ts";
import type { Admitted } from "../../edge/request/admit.ts";
import { forwardedHeaders } from "../../edge/request/forwarded.ts";
import type { TierResponse, UpstreamFailure, UpstreamRequest, UpstreamResponse } from "../../edge/tier/tier.ts";
import type { BehindResponse } from "../../edge/tier/wire.ts";
import type { Life } from "./links.ts";
import { MOVED_HOST } from "./origin.ts";
import type { HttpRequest } from "./visitors.ts";

/** A response that its sender has not finished. */
export type Sent = { readonly response: ShardResponse; readonly from: Life };

/** Undefined if the shard declines the request, because of its version. `overloaded`: the platform refuses it. */
export type ShardResponse = TierResponse | BehindResponse | "overloaded" | undefined;

/** The request as the origin receives it. Imitates `fetch-from-origin.worker.ts`. */
export function asSent(request: UpstreamRequest, route: Route): HttpRequest {
  const { context, selecting, isOwn, keyed } = request;
  const headers = forwardedHeaders({
    request: request.headers,
    route,
    client: context.client,
    requestId: context.requestId,
    originHost: route.address?.includes(MOVED_HOST) ? MOVED_HOST : "origin.test",
    loop: "meridian",
    selecting,
    extent: isOwn || context.passes ? "everything" : undefined,
  });
  for (const name of ["if-none-match", "if-modified-since"]) {
    const value = request.headers.get(name);
    if (value !== undefined) headers.set(name, value);
  }
  return { url: context.passes ? context.url : `http://origin.test${keyed.forwardPath}`, headers };
}

/** A client's whole request as the origin would receive it from the edge. */
export const asWhole = (admitted: Admitted, headers: HeadersList, requestId: string): HeadersList =>
  forwardedHeaders({
    request: headers,
    route: admitted.route,
    client: { ...admitted.client, host: admitted.host, country: admitted.place.country },
    requestId,
    originHost: "origin.test",
    loop: "meridian",
    extent: "everything",
  });

/** A response as the platform delivers it. */
export function received(
  response: TierResponse,
  body: Body,
  requestAt: UpstreamResponse["requestAt"],
  responseAt: UpstreamResponse["responseAt"],
): UpstreamResponse {
  const { status, headers, meta } = response;
  return { kind: "response", status, headers, meta, body, requestAt, responseAt, timings: meta.timings };
}

/** Drops a response without a receiver: the platform cancels its body. */
export function letGo({ response }: Sent): void {
  if (typeof response === "object" && "status" in response) discard(response.body);
}

export const ORIGIN_DOWN: UpstreamFailure = {
  kind: "failure",
  status: 502,
  code: "origin-connection-refused",
  detail: "The origin is down.",
  proxyError: "connection_refused",
};
