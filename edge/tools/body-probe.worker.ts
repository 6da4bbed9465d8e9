// Probes for `meridian doctor` whether a body that breaks off in a Durable Object also breaks off for its caller. If it
// ended properly instead, half a page without a length would look whole, and an edge could copy it. The bodies pass
// through the same conversions as a shard's (edge/tier/message.worker.ts). This file only measures, and evaluates
// nothing.

import { NODE_URL } from "../../config/rpc/call-node.worker.ts";
import type { Node } from "../../config/rpc/ports.worker.ts";
import type { BodyEnd, ProbedBodies } from "../../config/rpc/probes-schema.ts";
import type { After } from "../../config/runtime/time/timers.ts";
import { now } from "../../config/runtime/time/timers.worker.ts";
import { KiB, millis } from "../../config/runtime/units.ts";
import { type ByteSource, unsized } from "../body/source.ts";
import { HeadersList } from "../http/headers-list.ts";
import { type Caller, readNodeResponse, toNodeResponse } from "../tier/message.worker.ts";
import type { UpstreamResponse } from "../tier/tier.ts";
import type { ResponseMeta } from "../tier/wire.ts";

/** A shard makes a stream itself for a body that it fills or encodes, and forwards the native stream of any other. */
const PATHS = { made: "/broken-body", forwarded: "/forwarded-body" } as const;

/** The pause between a body's only chunk and its failure, so that the headers arrive first. */
const PAUSE_MILLIS = 200;

const META: ResponseMeta = { v: 1, answered: { outcome: "hit", by: "shard" }, cacheStatus: [], timings: {} };

/** Reads both kinds of broken body from a probe's object. Rejects if no body arrives, or `signal` fires. */
export async function probeBodies(object: Node, signal: AbortSignal): Promise<ProbedBodies> {
  const endAt = async (path: string): Promise<BodyEnd> => endOf(await fetchBody(object, path, signal), signal);
  return { made: await endAt(PATHS.made), forwarded: await endAt(PATHS.forwarded) };
}

/** A probe object's response to `probeBodies`; undefined for any other request. */
export function respondWithBody(request: Request, neighbour: Node, after: After): Promise<Response> | undefined {
  const { pathname } = new URL(request.url);
  if (pathname === PATHS.made) return Promise.resolve(brokenResponse(request, after));
  if (pathname !== PATHS.forwarded) return undefined;
  return fetchBody(neighbour, PATHS.made, request.signal).then((got) =>
    toNodeResponse({ ...got, meta: META }, request),
  );
}

function brokenResponse(caller: Caller, after: After): Response {
  const chunks = [new Uint8Array(KiB)];
  const source: ByteSource = {
    async read() {
      if (chunks.length > 0) return chunks.pop();
      await new Promise<void>((resolve) => void after(millis(PAUSE_MILLIS), resolve));
      throw new Error("meridian doctor has broken this body off on purpose");
    },
    cancel: () => undefined,
  };
  return toNodeResponse({ status: 200, headers: new HeadersList(), body: unsized(source), meta: META }, caller);
}

async function fetchBody(object: Node, path: string, signal: AbortSignal): Promise<UpstreamResponse> {
  const requestAt = now();
  // A probe's object parses every request as JSON.
  const response = await object.fetch(`${NODE_URL}${path}`, { method: "POST", body: "null", signal });
  const received = readNodeResponse(response, requestAt, now());
  if (received === undefined) throw new Error(`${path} got the status ${response.status}: ${await response.text()}`);
  return received;
}

async function endOf({ body }: UpstreamResponse, signal: AbortSignal): Promise<BodyEnd> {
  if (body.kind !== "stream") return "ended";
  const source = body.open();
  try {
    while ((await source.read()) !== undefined);
    return "ended";
  } catch {
    // The probe's own timeout also fails the read, and shows nothing about the platform.
    signal.throwIfAborted();
    return "broke-off";
  }
}
