// One request to an origin's port 80, for a visitor on plain HTTP (edge/request/plain-http.ts). The request has no
// limiter, breaker or retry, so it leaves no state: a closed port says nothing about the origin's https port.
// Invariant: the request has nothing secret, neither `secretHeader`, nor the mark of own-host.worker.ts, nor anything
// from a team's `fetchOrigin`. Only edges send the request. They are in the zone, so the request needs no mark.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import { after, now } from "../../config/runtime/time/timers.worker.ts";
import { seconds, toMillis } from "../../config/runtime/units.ts";
import type { Origin } from "../../config/schema/schema.ts";
import { errorOfReply, originFailure } from "../failure.ts";
import type { OriginOutcome, OriginRequest } from "../ports.ts";
import { sendInTime } from "../send-in-time.ts";
import { originSender, type WorkerBody } from "./fetch.worker.ts";

/**
 * The timeout for a GET or HEAD to port 80, which a firewall may block silently. The visitor is then redirected to
 * https.
 */
const PORT_80_READ_SECONDS = 3;
/** The statuses with which servers refuse a request that lacks their secret header. */
const REFUSALS: readonly number[] = [401, 403, 404];

/**
 * Fetches from an origin over plain HTTP; `origin.url` must name port 80. Fails with `not-configured` if the origin has
 * a binding, or demands the secret header, which is never sent unencrypted. Never rejects.
 */
export async function fetchFromPort80(
  environment: Environment,
  name: string,
  origin: Origin,
  request: OriginRequest<WorkerBody>,
): Promise<OriginOutcome<WebSocket>> {
  const requestAt = now();
  const ports = { now, after, send: originSender(environment, name, origin, after, "without-secrets") };
  const { headerTimeoutSeconds: usual } = origin;
  // Only GET and HEAD get the short timeout. Any other request may have been carried out, so its client needs the
  // response.
  const allowed = ["GET", "HEAD"].includes(request.method) ? Math.min(usual, PORT_80_READ_SECONDS) : usual;
  const { reply, cancel } = await sendInTime(request, { ports, allowed: toMillis(seconds(allowed)) });
  if (reply.kind === "error") return originFailure(reply.error);
  const lacksSecret = origin.secretHeader !== undefined && REFUSALS.includes(reply.status);
  const error = lacksSecret ? "not-configured" : errorOfReply(reply);
  if (error !== undefined) {
    cancel();
    return originFailure(error);
  }
  const { status, headers, body, socket } = reply;
  return { kind: "response", status, headers, body, socket, requestAt, responseAt: now(), retried: false };
}
