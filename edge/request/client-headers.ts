// Finds the headers in which Meridian describes one client to the origin: address, country, device class and trace.
// Their values are not in the client's request, so they cannot select a variant, and a response that varies by one is
// private. The list is computed by comparing the forwarded headers of two made-up clients with the same cache key. So
// it follows any change in forwarded.ts or in a route's `request.set`.

import { memoizedFor } from "../../config/runtime/memoized.ts";
import type { Route } from "../../config/schema/schema.ts";
import { HeadersList } from "../http/headers-list.ts";
import { forwardedHeaders } from "./forwarded.ts";

/**
 * Two made-up clients with nothing in common, whose forwarded headers are compared. The addresses are from RFC 5737.
 */
const ONE = { address: "192.0.2.1", country: "DE", isMobile: "?0", proxy: "one", requestId: "1".repeat(32) };
const OTHER = { address: "192.0.2.2", country: "JP", isMobile: "?1", proxy: "other", requestId: "2".repeat(32) };

/** Headers that the platform derives from `X-Real-IP` on the way to the origin. */
const FROM_REAL_IP = ["cf-connecting-ip", "true-client-ip"];

/** The lower-case names of the headers that Meridian sets differently for clients that have the same cache key. */
export const clientHeadersOf = memoizedFor((route: Route): readonly string[] => {
  const [one, other] = [setFor(route, ONE), setFor(route, OTHER)];
  const all = new Set([...one, ...other].map(([name]) => name));
  const names = [...all].filter((name) => one.get(name) !== other.get(name));
  return names.includes("x-real-ip") ? [...names, ...FROM_REAL_IP] : names;
});

/** The headers that Meridian adds to a client's whole request, or changes in it. */
function setFor(route: Route, client: typeof ONE): HeadersList {
  const { country } = route.key.country ? ONE : client;
  const { isMobile } = route.key.device ? ONE : client;
  // Only under `forward: "all"` do fills tell the origin which proxies a request has passed.
  const { proxy } = route.forward === "all" ? client : ONE;
  const request = HeadersList.from(
    Object.entries({ "sec-ch-ua-mobile": isMobile, via: `1.1 ${proxy}`, "cdn-loop": proxy }),
  );
  const sent = forwardedHeaders({
    request,
    route,
    client: { address: client.address, country, scheme: "https", host: "site.invalid" },
    requestId: client.requestId,
    originHost: "origin.invalid",
    loop: "meridian",
    extent: "everything",
  });
  return sent.only((name) => sent.get(name) !== request.get(name));
}
