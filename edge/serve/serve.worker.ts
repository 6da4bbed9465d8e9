// Turns a client's `Request` into the input of the edge's state machine (edge-request.ts), and the machine's output
// into a `Response`. This file decides only which information about the client is trusted.

import { LIMITS } from "../../config/limits.ts";
import { CLIENT_HEADER, parseClientAssertion, signedText } from "../../config/rpc/client-assertion.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { verifyMac } from "../../config/rpc/peer-signature.worker.ts";
import { log } from "../../config/runtime/log.worker.ts";
import { now, withRequestClock } from "../../config/runtime/time/timers.worker.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import { ownHandlers } from "../../origin/transport/own-code.worker.ts";
import { clientAcceptEncoding } from "../http/accept-encoding.ts";
import { withoutInternal } from "../http/forwardable.ts";
import { HeadersList } from "../http/headers-list.ts";
import type { Arrival } from "../request/admit.ts";
import type { CfInfo } from "../request/client.ts";
import { newRequestId } from "../request/request-id.worker.ts";
import { streamOf, toPlatformHeaders } from "../tier/message.worker.ts";
import type { Delivery } from "./deliver.ts";
import { EdgeRequest } from "./edge-request.ts";
import { WorkerPorts } from "./ports.worker.ts";
import { needsProblemPage, problemPage } from "./problem-page.worker.ts";

/**
 * Responds to a client. Never throws: errors become problem documents. `recordOf` returns the place of an address in
 * the local run. In production, the platform knows the place.
 */
export const serve: typeof serveClient = (request, env, waitUntil, recordOf) =>
  withRequestClock(() => serveClient(request, env, waitUntil, recordOf));

async function serveClient(
  sent: Request,
  env: Environment,
  waitUntil: (work: Promise<unknown>) => void,
  recordOf: Arrival["recordOf"],
): Promise<Response> {
  const arrivedAt = now();
  const requestId = newRequestId(arrivedAt);
  const { method, headers } = sent;
  const headersList = withoutInternal(HeadersList.from(headers));
  const ports = new WorkerPorts(env, sent, waitUntil);
  const isLocal = ports.ownRegion !== undefined;
  if (!isLocal) restoreAcceptEncoding(sent, headersList);
  const cf = isLocal ? undefined : cfInfo(sent, headersList);
  const { assertedAddress, assertedScheme } = isLocal ? await vouchedClient(env, headers, arrivedAt) : NOT_VOUCHED;
  const received = {
    method,
    url: assertedScheme === "https" ? sent.url.replace(/^http:/, "https:") : sent.url,
    headers: headersList,
  };
  const arrived = { received, requestId, arrivedAt, cf, assertedAddress, assertedScheme, recordOf };
  const request = new EdgeRequest(ports.edge, ports, arrived);
  try {
    const response = responseOf(await request.respond(), sent);
    // If a team has its own `fetch` handler, own-worker.worker.ts builds the problem page after that handler.
    return needsProblemPage(sent, response) && !ownHandlers().includes("fetch")
      ? await problemPage(response)
      : response;
  } catch (error) {
    log("error", "the edge failed", { requestId, problem: `${error}` });
    return responseOf(request.fail(), sent);
  } finally {
    ports.release();
  }
}

function responseOf({ status, headers: headersList, body, upgrade }: Delivery, sent: Request): Response {
  const headers = toPlatformHeaders(headersList);
  if (upgrade !== undefined) return new Response(null, { status: 101, headers, webSocket: upgrade as WebSocket });
  if (typeof body === "string") return new Response(body, { status, headers });
  return new Response(streamOf(body, sent), { status, headers, encodeBody: "manual" });
}

// The platform's information about a client. Only in production, and never from a header that the client could have
// sent.

function cfInfo(request: Request, headers: HeadersList): CfInfo {
  const cf = request.cf as IncomingRequestCfProperties | undefined;
  return {
    connectingIp: headers.get("cf-connecting-ip"),
    scheme: request.url.startsWith("https:") ? "https" : "http",
    country: cf?.country,
    continent: cf?.continent,
    latitude: cf?.latitude,
    longitude: cf?.longitude,
    colo: cf?.colo,
  };
}

/**
 * Restores the client's Accept-Encoding, which Cloudflare overwrites. Cloudflare decodes whole responses for clients
 * that need it, but not ranges, HEAD lengths or `no-transform` responses.
 */
function restoreAcceptEncoding(request: Request, headers: HeadersList): void {
  const cf = request.cf as IncomingRequestCfProperties | undefined;
  // Without this platform information, the request comes from another Worker, and its header stays as it is.
  if (cf === undefined || (cf.colo ?? cf.clientAcceptEncoding) === undefined) return;
  const value = clientAcceptEncoding(headers.get("accept-encoding"), cf.clientAcceptEncoding);
  if (value === undefined) headers.delete("accept-encoding");
  else headers.set("accept-encoding", value);
}

// Verifies the client address that the local front door asserts (config/rpc/client-assertion.ts). The assertion must be
// recent, and signed with the cluster key. This applies only in local mode; in production the platform identifies
// clients.

type VouchedClient = Partial<Pick<Arrival, "assertedAddress" | "assertedScheme">>;
const NOT_VOUCHED: VouchedClient = {};

/** The client's address and scheme from the front door's signed header, if that is valid. */
export async function vouchedClient(env: Environment, sent: Headers, now: EpochMillis): Promise<VouchedClient> {
  const assertion = parseClientAssertion(sent.get(CLIENT_HEADER) ?? "");
  if (assertion === undefined) return NOT_VOUCHED;
  if (!(await verifyMac(env.CLUSTER_KEY, signedText(assertion), assertion.signature))) return NOT_VOUCHED;
  const isRecent = Math.abs(now - assertion.timestampMillis) <= LIMITS.peerSignatureWindowMillis;
  return { assertedAddress: isRecent ? assertion.address : undefined, assertedScheme: assertion.scheme };
}
