// Takes the launcher's commands after a file was saved (config/rpc/reload.ts). Without them, an edge would handle
// redirects and bypassed requests by the old routes for five more seconds, and hits until its lease ends.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import { verifyMac } from "../../config/rpc/peer-signature.worker.ts";
import { LINKS_PATH, RENEW_PATH, setLinkedOrigins } from "../../config/rpc/reload.ts";
import { WorkerPorts } from "../serve/ports.worker.ts";

/** Handles `POST PATH?value=VALUE&mac=MAC` for `LINKS_PATH` and `RENEW_PATH`. Undefined for any other request. */
export async function takeReload(request: Request, env: Environment): Promise<Response | undefined> {
  const { pathname, searchParams } = new URL(request.url);
  if (request.method !== "POST" || (pathname !== LINKS_PATH && pathname !== RENEW_PATH)) return undefined;
  const value = searchParams.get("value") ?? "";
  if (!(await verifyMac(env.CLUSTER_KEY, `${pathname} ${value}`, searchParams.get("mac") ?? ""))) {
    return new Response("not from the launcher\n", { status: 401 });
  }
  if (pathname === LINKS_PATH) {
    setLinkedOrigins(JSON.parse(value));
    return new Response(null, { status: 204 });
  }
  const ports = new WorkerPorts(env);
  await ports.edge.version.renew(ports);
  return new Response(ports.config().handledUnder.version);
}
