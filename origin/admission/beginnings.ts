// Uploads that have no slot at the origin yet: the beginning of each is read first, so that a slow client delays no
// other client. The number of concurrent reads is limited, also per client. This file does not read bodies itself.
// **Decided:** an upload that fails or is too slow before it has a slot is the client's fault (408, RFC 9110 section
// 15.5.9).

import { LIMITS } from "../../config/limits.ts";
import { millis } from "../../config/runtime/units.ts";
import type { OriginError } from "../failure.ts";
import type { OriginPorts, OriginRequest } from "../ports.ts";
import { Slots } from "./slots.ts";

/**
 * How many uploads may be buffering their first bytes at once, before they are sent to the origin. The limit per
 * client, below, exceeds a browser's connections.
 */
export const UPLOAD_HEADS = 64;
export const UPLOAD_HEADS_OF_CLIENT = 16;

type Begun<Body> =
  | { readonly kind: "begun"; readonly request: OriginRequest<Body> }
  | { readonly kind: "failed"; readonly error: OriginError };

export class Beginnings<Body> {
  readonly #ports: Pick<OriginPorts<Body, never>, "now" | "after" | "count" | "gather">;
  readonly #slots: Slots;

  constructor(ports: Pick<OriginPorts<Body, never>, "now" | "after" | "count" | "gather">) {
    this.#ports = ports;
    this.#slots = new Slots({ maxConcurrent: UPLOAD_HEADS, maxQueued: 0, queueTimeout: millis(0) }, ports);
  }

  /**
   * Reads the beginning of the request's upload. Returns the request, or the error if the read failed. Returns at once
   * if there is no upload.
   */
  async begin(request: OriginRequest<Body>): Promise<Begun<Body>> {
    const { body, signal, client } = request;
    if (body === undefined || body === null) return { kind: "begun", request };
    const shares = client === undefined ? [] : [{ name: client, max: UPLOAD_HEADS_OF_CLIENT, maxWaiting: 0 }];
    const slot = await this.#slots.take(signal, 0, shares);
    if (slot.kind === "cancelled") return { kind: "failed", error: "cancelled" };
    if (slot.kind !== "admitted") return { kind: "failed", error: "uploads-full" };
    // The given headers may be readable only once.
    const headers = [...request.headers];
    const [, contentLength] = headers.find(([name]) => name.toLowerCase() === "content-length") ?? [];
    const gathering = this.#ports.gather(body, contentLength);
    const given = Promise.withResolvers<OriginError>();
    const onAbort = () => given.resolve("cancelled");
    signal?.addEventListener("abort", onAbort);
    const cancelTimer = this.#ports.after(millis(LIMITS.uploadHeadMillis), () => given.resolve("upload-too-slow"));
    const result = await Promise.race([
      gathering.body.then((whole) => (whole === undefined ? ("upload-broken" as const) : { whole })),
      given.promise,
    ]);
    slot.leave();
    cancelTimer();
    signal?.removeEventListener("abort", onAbort);
    if (typeof result !== "string") return { kind: "begun", request: { ...request, headers, body: result.whole } };
    gathering.cancel();
    return { kind: "failed", error: result };
  }
}
