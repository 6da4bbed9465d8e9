// Handles requests that Meridian has sent itself: the check after a deployment, and an origin fetch that has looped
// back to the edge. They come from no client, so neither a team's own Worker nor a route sees them.

import { DEPLOYMENT_HEADER, type DeploymentMatch } from "../../config/deployment/deployment-check.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { sendOnward } from "../../origin/transport/fetch.worker.ts";
import { markedTarget, OWN_FETCH_HEADER } from "../../origin/transport/own-host.worker.ts";
import { problem } from "../http/problem.ts";
import { toPlatformHeaders } from "../tier/message.worker.ts";
import { matchOfRegions } from "./regions-deployment.worker.ts";

/** Whether a request claims to be Meridian's own. */
export const isOwnRequest = ({ headers }: Request): boolean =>
  headers.has(DEPLOYMENT_HEADER) || headers.has(OWN_FETCH_HEADER);

export async function serveOwnRequest(request: Request, env: Environment): Promise<Response> {
  if (!request.headers.has(OWN_FETCH_HEADER)) {
    const isSame = env.VERSION?.id === request.headers.get(DEPLOYMENT_HEADER);
    // The regions are queried only for a caller that knows this deployment's id.
    const match: DeploymentMatch = env.VERSION === undefined ? "unknown" : isSame ? await matchOfRegions(env) : "other";
    // The response is an error that must not be stored, so that no cache in front of Meridian serves it as the page.
    return refuse(409, "deployment-check", "This request only checks which deployment responds.", [
      DEPLOYMENT_HEADER,
      match,
    ]);
  }
  const target = await markedTarget(env, request);
  if (target === undefined) return refuse(403, "not-own-fetch", "This deployment has not sent this request.");
  return sendOnward(request, target);
}

function refuse(status: number, code: string, detail: string, header?: readonly [string, string]): Response {
  const { headers, body } = problem({ status, code, title: "Not a page", detail });
  if (header !== undefined) headers.set(...header);
  return new Response(body, { status, headers: toPlatformHeaders(headers) });
}
