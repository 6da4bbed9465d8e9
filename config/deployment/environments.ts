// What a deployed script knows of wrangler.toml. wrangler does not tell the build command its environment, so the
// script contains all of them, and finds its own at run time. That also works after `wrangler versions upload`, which
// sets none of the variables that `meridian deploy` adds. It relies on environments having no host in common.

import { coversHost, hostPattern, type PublicRoute } from "./public-routes.ts";

/**
 * `server`: at its `url`. `certificate`: the same, with a client certificate. `vpc-network`: at its `url` in a private
 * network. `worker`, `bucket` and `vpc-service`: wherever the binding leads, so `url` is only a name.
 */
export type OriginKind = "server" | "certificate" | "vpc-network" | "worker" | "bucket" | "vpc-service";

/** An environment of wrangler.toml. */
export interface BuiltEnvironment {
  /** The value of its `CONTROL_HOST_VARIABLE`. */
  readonly ownControlHost?: string | undefined;
  readonly routes: readonly PublicRoute[];
  /** The bindings that can be origins, by name. */
  readonly bindings: Readonly<Record<string, OriginKind>>;
}

/**
 * The environment of a script that has this `CONTROL_HOST_VARIABLE` and a request for `host`. The main one is the first
 * of `all`. If several remain and none has the host, only one without routes is chosen: it claims no other's hosts.
 */
export function ownEnvironment(
  all: readonly BuiltEnvironment[],
  ownControlHost: string | undefined,
  host: string = "",
): BuiltEnvironment | undefined {
  const candidates = all.filter((one) => one.ownControlHost === ownControlHost);
  if (candidates.length === 1) return candidates[0];
  return (
    candidates.find(({ routes }) => routes.some((route) => hostPattern(route) === host)) ??
    candidates.find(({ routes }) => routes.some((route) => coversHost(route, host))) ??
    candidates.find(({ routes }) => routes.length === 0)
  );
}
