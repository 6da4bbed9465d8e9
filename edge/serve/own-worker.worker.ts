// Puts a team's own Worker in front of the cache. It gets the sites' requests only. The control API has its own port in
// the local run, so a route or a login that hid it would otherwise go unnoticed until the deployment.

import type { Environment } from "../../config/runtime/node/environment.worker.ts";
import { isForControlHost } from "./control-host.worker.ts";
import { isOwnRequest } from "./own-requests.worker.ts";

interface Handler {
  fetch(request: Request, env: Environment, ctx: ExecutionContext): Response | Promise<Response>;
}

/** The script's default export, with all of `own`'s other handlers. Throws if `own` has no `fetch`. */
export function inFrontOf(meridian: Handler, own: Handler | undefined): Handler {
  if (typeof own?.fetch !== "function") {
    throw new TypeError("the default export of meridian.worker.ts must be an object with a fetch method");
  }
  return {
    ...own,
    fetch: (request, env, ctx) =>
      (isOwnRequest(request) || isForControlHost(request, env) ? meridian : own).fetch(request, env, ctx),
  };
}
