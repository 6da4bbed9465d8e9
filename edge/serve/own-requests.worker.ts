// Requests that Meridian has sent itself: the check after a deployment, and a fetch from the origin that has returned
// to the edge. They are no client's, so neither a team's own Worker nor a route sees them.

import { DEPLOYMENT_FIELD, type DeploymentMatch } from "../../config/deployment/deployment-check.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { sendOnward } from "../../origin/fetch.worker.ts";
import { markedTarget, OWN_FETCH_FIELD } from "../../origin/own-host.worker.ts";
import { problem } from "../http/problem.ts";
import { headersOf } from "../tier/message.worker.ts";
import { matchOfRegions } from "./regions-deployment.worker.ts";

/** Whether a request claims to be Meridian's own. */
export const isOwnRequest = ({ headers }: Request): boolean =>
  headers.has(DEPLOYMENT_FIELD) || headers.has(OWN_FETCH_FIELD);

/** Answers such a request. */
export async function serveOwnRequest(request: Request, env: Environment): Promise<Response> {
  if (!request.headers.has(OWN_FETCH_FIELD)) {
    const isSame = env.VERSION?.id === request.headers.get(DEPLOYMENT_FIELD);
    // Only a client that knows the version's id causes calls to the regions.
    const match: DeploymentMatch = env.VERSION === undefined ? "unknown" : isSame ? await matchOfRegions(env) : "other";
    // An error that must not be stored: no cache in front may keep it as the page.
    return refuse(409, "deployment-check", "This request only asks which deployment answers.", [
      DEPLOYMENT_FIELD,
      match,
    ]);
  }
  const target = await markedTarget(env, request);
  if (target === undefined) return refuse(403, "not-own-fetch", "This deployment has not sent this request.");
  return sendOnward(request, target);
}

function refuse(status: number, code: string, detail: string, field?: readonly [string, string]): Response {
  const { fields, body } = problem({ status, code, title: "Not a page", detail });
  if (field !== undefined) fields.set(...field);
  return new Response(body, { status, headers: headersOf(fields) });
}
