// Finds the route for a request from another node. Nodes send only a route's name, and during a deployment they have
// different configurations for minutes. **Decided: each node applies its own configuration.** If a new edge names the
// route `blog`, which an old shard lacks, the shard uses the route that matches the URL. But the shard declines the
// request if that route has another origin than the edge's route. The regions that the sender's route allows travel
// with the request too.

import type { Config, Route } from "../../../config/schema/schema.ts";
import { routeNamed } from "../../route/match-route.ts";
import { chooseRoute } from "../../route/protected-route.ts";
import type { TierRequest } from "../../tier/tier.ts";

/**
 * Returns `request` with a route of this node's configuration. Undefined if no route matches, or if the route has
 * another origin than the sender's route.
 */
export function underOwnRoute(config: Config, request: TierRequest): TierRequest | undefined {
  const { method, context } = request;
  const named = routeNamed(config, context.route);
  const route = named ?? ownRoute(config, context.content?.method ?? method, context.url);
  if (route === undefined || route.origin !== context.origin) return undefined;
  return route === named ? request : { ...request, context: { ...context, route: route.name } };
}

function ownRoute(config: Config, method: string, url: string): Route | undefined {
  const { host, pathname: path } = new URL(url);
  const choice = chooseRoute(config.routes, { host, path, method }, config.strictPaths ? "strict" : "as-written");
  return choice.kind === "route" ? choice.route : undefined;
}
