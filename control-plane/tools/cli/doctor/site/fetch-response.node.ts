// Sends one request of the doctor, and reads its response as a browser would: without the content coding. Time and size
// are limited, the latter after decoding. A failure is returned, never thrown.

import { createHash } from "node:crypto";
import { pipeline, type Readable, type Transform } from "node:stream";
import { createBrotliDecompress, createUnzip, createZstdDecompress } from "node:zlib";
import { Agent } from "undici";
import { MiB } from "../../../../../config/runtime/units.ts";
import { USER_AGENT } from "../../../../../config/runtime/user-agent.ts";
import { cutAfterFrames } from "../../../../../config/runtime/zstd-frames.ts";
import { type ConnectionFault, connectionFault } from "../../../connection-faults.ts";
import { originAddress } from "../../../local/link/origin-address.node.ts";
import { CLI_LIMITS } from "../../limits.ts";
import type { SeenResponse } from "./observation.ts";
import type { SiteRequest } from "./visits.ts";

/** How much of a body is read, after decoding. */
export const COMPARED_BYTES = 1 * MiB;

const DECODERS: ReadonlyMap<string, () => Transform> = new Map<string, () => Transform>([
  ["gzip", createUnzip],
  ["deflate", createUnzip],
  ["br", createBrotliDecompress],
  ["zstd", createZstdDecompress],
]);

/** The response to a request, or why there is none within `cliTimeoutMillis`. */
export async function fetchResponse({
  method = "GET",
  server,
  path,
  fields: sent,
}: SiteRequest): Promise<SeenResponse | ConnectionFault> {
  const signal = AbortSignal.timeout(CLI_LIMITS.cliTimeoutMillis);
  const dispatcher = new Agent({ connect: originAddress({ url: server, host: sent.host }).tls ?? {} });
  try {
    const { origin } = new URL(server);
    const {
      statusCode: status,
      headers,
      body,
    } = await dispatcher.request({ origin, path, method, headers: { "user-agent": USER_AGENT, ...sent }, signal });
    const fields = Object.fromEntries(
      Object.entries(headers).map(([name, value]) => [name, [value].flat().join(", ")]),
    );
    return { status, fields, setCookies: [headers["set-cookie"] ?? []].flat(), ...(await contentOf(body, fields)) };
  } catch (error) {
    const { code = "", message } = error as NodeJS.ErrnoException;
    return connectionFault(signal.aborted ? "UND_ERR_BODY_TIMEOUT" : code, message);
  } finally {
    await dispatcher.destroy();
  }
}

async function contentOf(
  body: Readable,
  fields: SeenResponse["fields"],
): Promise<Pick<SeenResponse, "body" | "isWhole">> {
  const type = fields["content-type"] ?? "text/plain";
  if (/^text\/event-stream/i.test(type)) {
    // It never ends. Leaving it raises an error that means nothing.
    body.on("error", () => undefined).destroy();
    return { body: "", isWhole: false };
  }
  const coding = fields["content-encoding"]?.toLowerCase() ?? "";
  const decoder = DECODERS.get(coding);
  const encoded = coding === "zstd" ? cutAfterFrames(body) : body;
  const chunks: Buffer[] = [];
  let length = 0;
  // The pipeline's errors are thrown by the loop.
  for await (const chunk of decoder === undefined ? body : pipeline(encoded, decoder(), () => undefined)) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > COMPARED_BYTES) break;
  }
  const content = Buffer.concat(chunks, Math.min(length, COMPARED_BYTES));
  const isWhole = length === content.length;
  if (/^text\/|json|xml|javascript/i.test(type)) return { body: content.toString(), isWhole };
  // A longer digest would be masked as a random token.
  return {
    body: `${content.length} bytes, digest ${createHash("sha256").update(content).digest("hex").slice(0, 8)}`,
    isWhole,
  };
}
