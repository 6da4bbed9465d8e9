// The routes and bindings of the running deployment, from its variables and from what the script contains
// (environments.ts). The local run and `wrangler dev` have neither.

import { type BuiltEnvironment, ownEnvironment } from "../deployment/environments.ts";
import { routesIn } from "../deployment/public-routes.ts";
import type { Environment } from "./environment.worker.ts";
import { builtEnvironments } from "./nodes.worker.ts";

/**
 * The running deployment's routes and bindings. `host`, from the client's request, helps to pick the environment.
 * Routes that `meridian deploy` has recorded take precedence, because they do not depend on `host`.
 */
export function deployedAs(env: Environment, host: string | undefined): BuiltEnvironment {
  const own = ownEnvironment(builtEnvironments(env), env.MERIDIAN_CONTROL_HOST, host) ?? { routes: [], bindings: {} };
  return env.MERIDIAN_ROUTES === undefined ? own : { ...own, routes: routesIn(env.MERIDIAN_ROUTES) };
}
