// Lets a team's own Durable Objects call `meridian.fetch` in the local run. They live in the binding server, which has
// no cache. So their requests go through the front door, with a mark by which a region skips the team's `fetch`.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import { makeMac, verifyMac } from "../../config/rpc/peer-signature.worker.ts";

const MARK_HEADER = "meridian-own-object";

/** Sends a request from the binding server to the nearest region. */
export async function throughDoor(request: Request, door: Fetcher, env: Environment): Promise<Response> {
  const init = { redirect: "manual", encodeResponseBody: "manual" } as const;
  const sent = new Request(request, init);
  // The front door has no TLS, so a header carries the URL's scheme.
  sent.headers.set("x-forwarded-proto", new URL(request.url).protocol.slice(0, -1));
  sent.headers.set(MARK_HEADER, await makeMac(env.CLUSTER_KEY, MARK_HEADER));
  return door.fetch(sent, init);
}

/**
 * If a request came from one of the team's Durable Objects (`throughDoor`), returns it without the marking header.
 * Otherwise undefined.
 */
export async function fromOwnObject(request: Request, env: Environment): Promise<Request | undefined> {
  const mark = request.headers.get(MARK_HEADER);
  if (mark === null || !(await verifyMac(env.CLUSTER_KEY, MARK_HEADER, mark))) return undefined;
  const unmarked = new Request(request);
  unmarked.headers.delete(MARK_HEADER);
  return unmarked;
}
