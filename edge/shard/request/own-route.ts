// Finds the route for a request from another node. Nodes send only a route's name, and during a deployment they have
// different configurations for minutes. **Decided: each node applies its own.** If a new edge names the route `blog`,
// which an old shard lacks, the shard uses the route that matches the URL. Residency is the exception: the regions that
// the sender's route allows travel with the request.

import type { Config, Route } from "../../../config/schema/schema.ts";
import { routeNamed } from "../../route/match-route.ts";
import { chooseRoute } from "../../route/protected-route.ts";
import type { TierRequest } from "../../tier/tier.ts";

/** `request` with a route of this node's configuration; undefined if none matches, as for a new host. */
export function underOwnRoute(config: Config, request: TierRequest): TierRequest | undefined {
  const { method, context } = request;
  if (routeNamed(config, context.route) !== undefined) return request;
  const route = ownRoute(config, context.content?.method ?? method, context.url);
  return route && { ...request, context: { ...context, route: route.name } };
}

function ownRoute(config: Config, method: string, url: string): Route | undefined {
  const { host, pathname: path } = new URL(url);
  const choice = chooseRoute(config.routes, { host, path, method }, config.strictPaths ? "strict" : "as-written");
  return choice.kind === "route" ? choice.route : undefined;
}
