// Recognizes requests for the control API and the dashboard, where both share a port with the sites.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import { configOf } from "../../config/rpc/nodes.worker.ts";
import { hostNameOf } from "../../config/runtime/url/normal-host.ts";

/**
 * The control API's additional host in `wrangler dev`. A deployment never receives requests for this host, because the
 * platform routes requests by a zone's hosts, and no zone has a name under `localhost` (RFC 6761 section 6.3).
 */
const DEV_CONTROL_HOST = "control.localhost";

/**
 * Whether a request is for the control host. Hosts are compared in their normal spelling: a request for the control
 * host in any spelling carries tokens, which must never reach an origin.
 */
export function isForControlHost(request: Request, env: Environment): boolean {
  const host = hostNameOf(request.url);
  return host !== undefined && [configOf(env).controlHost, env.MERIDIAN_CONTROL_HOST, DEV_CONTROL_HOST].includes(host);
}
