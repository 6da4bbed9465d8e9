// Connects a WebSocket from the edge directly to the origin. It belongs to one client, no cache takes part, and a
// Durable Object in between would be billed for its whole duration. The handshake is sent like any other request that
// no cache can answer (direct.worker.ts): with the same fields, gate and breaker, and to another origin of the site if
// the first one fails. A handshake for a URL that may be a stored page first waits for its turn
// (request/handshakes.ts). Open connections are not counted: the platform carries them without this code, and the
// origin, which accepts each one, has its own limit.

import type { Environment } from "../../config/runtime/node/environment.worker.ts";
import { after, now } from "../../config/runtime/node/timers.worker.ts";
import { type Bucket, takeFrom } from "../../config/runtime/token-bucket.ts";
import { millis } from "../../config/runtime/units.ts";
import { discard } from "../body/source.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { type AdmittedRequest, type RefusedRequest, refused } from "../request/admit.ts";
import { keyOfAdmitted } from "../request/cache-key.ts";
import { type Handshake, Handshakes, type HandshakeTurn, handshakeOf } from "../request/handshakes.ts";
import type { TierResponse } from "../tier/tier.ts";
import { askOrigin, type OriginAccess } from "../upstream/ask-origin.worker.ts";
import { requestOf } from "./direct.worker.ts";

const NO_CONNECTION = refused(502, "no-connection", "The origin did not accept the connection.", "connection_refused");
const TOO_MANY_HANDSHAKES = refused(
  503,
  "too-many-handshakes",
  "Too many connections to the origin are being opened at once. Try again in a moment.",
  "connection_limit_reached",
);

const handshakes = new Handshakes();
let waiting: Bucket | undefined;

type HandshakeAnswer = Omit<TierResponse, "facts"> | RefusedRequest;

/**
 * The origin's response to a handshake: 101 with the socket, or another status with content. A refusal of ours if no
 * origin accepted the connection in time, or if too many handshakes are in progress. "ordinary": nothing was sent,
 * because the URL is a page.
 */
export async function connect(
  env: Environment,
  serving: AdmittedRequest,
  waitUntil: OriginAccess["waitUntil"],
): Promise<HandshakeAnswer | "ordinary"> {
  const { admitted, fields } = serving;
  const { route, url, client } = admitted;
  if (route.websocket === true || route.mode === "bypass") return send(env, serving, waitUntil);
  const handshake = handshakeOf(keyOfAdmitted(admitted, fields).key, url, fields, client.address);
  const turn = await awaitTurn(handshake);
  if (turn !== "send") return turn === "wait" ? TOO_MANY_HANDSHAKES : turn;
  const answer = await send(env, serving, waitUntil);
  handshakes.answered(handshake, answer.status, now());
  return answer;
}

/** "wait" if the handshake may not wait any longer. */
async function awaitTurn(handshake: Handshake): Promise<HandshakeTurn> {
  let turn = handshakes.turn(handshake, now());
  if (turn !== "wait") return turn;
  const place = takeFrom(waiting, EDGE_LIMITS.waitingHandshakes, now());
  waiting = place.bucket;
  if (place.kind === "refused") return turn;
  const pause = millis(EDGE_LIMITS.handshakePollMillis);
  for (let waited = 0; turn === "wait" && waited < EDGE_LIMITS.handshakeWaitMillis; waited += pause) {
    await new Promise<void>((resolve) => after(pause, resolve));
    turn = handshakes.turn(handshake, now());
  }
  return turn;
}

async function send(
  env: Environment,
  serving: AdmittedRequest,
  waitUntil: OriginAccess["waitUntil"],
): Promise<HandshakeAnswer> {
  const { request, access } = requestOf(env, serving, waitUntil);
  const answer = await askOrigin(request, serving.admitted.route, access);
  if (answer.kind === "failure") {
    return answer.proxyError === TOO_MANY_HANDSHAKES.proxyError ? TOO_MANY_HANDSHAKES : NO_CONNECTION;
  }
  const { status, fields, body, upgrade } = answer;
  // A route that forwards every handshake must not become a way to fetch its pages past the cache.
  const isRefused = serving.admitted.route.websocket === true && upgrade === undefined && status < 300;
  if (!isRefused) return { status, fields, body, upgrade };
  discard(body);
  return NO_CONNECTION;
}
