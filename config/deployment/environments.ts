// Tells a deployed Worker which environment of wrangler.toml it runs as, such as staging, so that it knows its own
// routes and bindings. wrangler does not name the environment to the build command. So the build contains all of them,
// and the Worker picks one at run time, by the host of its control API and the host of a request. That also works after
// `wrangler versions upload`, which sets none of the variables that `meridian deploy` adds. No two environments may
// have a host in common.

import { coversHost, hostPattern, type PublicRoute } from "./public-routes.ts";

/**
 * How an origin is reached. `server`, `certificate` (with a client certificate) and `vpc-network` (in a private
 * network) connect to the origin's `url`. For the other kinds a binding decides, and `url` is only a name.
 */
export type OriginKind = "server" | "certificate" | "vpc-network" | "worker" | "bucket" | "vpc-service";

/** An environment of wrangler.toml. */
export interface BuiltEnvironment {
  /** The control API's host, if the environment sets `MERIDIAN_CONTROL_HOST`. */
  readonly ownControlHost?: string | undefined;
  readonly routes: readonly PublicRoute[];
  /** The bindings that can be origins, by name. */
  readonly bindings: Readonly<Record<string, OriginKind>>;
}

/**
 * Finds the running Worker's environment in `all`, by matching `ownControlHost`. If several match, it picks the
 * environment with a route for the request's `host`, or else one without routes. So a Worker never mistakes another
 * environment's hosts for its own.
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
