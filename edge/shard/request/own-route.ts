// The route under which a node handles a request from another node. Nodes send each other only a route's name, and
// during a deployment they run different releases for minutes, with different configurations. **Decided: each node
// applies the rules of its own release.** If it has no route of that name, it uses the one that matches the URL, as it
// did before the deployment. Residency is the exception: the regions that the sender's route allows travel with the
// request.

import type { Config, Route } from "../../../config/schema/schema.ts";
import { routeNamed } from "../../route/match-route.ts";
import { chooseRoute } from "../../route/protected-route.ts";
import type { TierRequest } from "../../tier/tier.ts";

/**
 * `request` under a route of this node's configuration; undefined if it has none for the URL, such as one of a new
 * host.
 */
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
