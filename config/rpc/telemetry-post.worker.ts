// Sends compressed text to a receiver of logs, traces or metrics, and interprets its response. A redirect never takes
// the receiver's secret to another origin, and a login page never counts as a delivery.
// A batch is retried after a timeout, 429, 502 to 504 or 520 to 530. The request log is retried after 408 and 500, too.

import { gzipSync } from "node:zlib";
import { LIMITS } from "../limits.ts";
import { USER_AGENT } from "../runtime/http/user-agent.ts";
import { retryAfterOf } from "../runtime/telemetry/backoff.ts";
import type { PartialSuccess } from "../runtime/telemetry/otlp.ts";
import type { After } from "../runtime/time/timers.ts";
import { within } from "../runtime/time/timers.worker.ts";
import type { ReceiverSecret } from "../schema/telemetry-schema.ts";
import { type Environment, secretNamed } from "./environment.worker.ts";

const EXPORT_REDIRECTS = 3;

/**
 * The text compressed with gzip; whole, because not every receiver accepts a body of unknown length. The fastest level
 * takes a fifth of the default one's time. Lines of a log are so similar that the result is only 5 % larger.
 */
export const gzip = (text: string): Uint8Array => gzipSync(new TextEncoder().encode(text), { level: 1 });

/** The outcome of sending a batch of telemetry. */
export type Delivery =
  | { readonly kind: "sent"; readonly partly?: PartialSuccess | undefined }
  /** The receiver will never accept the batch. */
  | { readonly kind: "dropped"; readonly status: number }
  /** The receiver may accept the batch later. */
  | { readonly kind: "failed"; readonly problem: string; readonly retryAfterMillis?: number };

/** How to read the responses of one kind of receiver. */
export interface ReceiverProtocol {
  /** The statuses after which the same batch may succeed. */
  readonly retried: readonly number[];
  /** Reads from a successful response which items were rejected. Absent if this kind of receiver does not say. */
  readonly partialSuccessOf?: (body: string) => PartialSuccess | undefined;
}

/** Whether a status is Cloudflare's report of a failed connection. Outside Cloudflare, `fetch` would throw instead. */
const isFailedConnection = (status: number): boolean => status >= 520 && status <= 530;

/** Posts a compressed text, and waits for at most `exportSendMillis`. Never rejects. */
export async function post(
  { to, secretHeader }: { readonly to: string; readonly secretHeader?: ReceiverSecret | undefined },
  text: string,
  ownHeaders: Readonly<Record<string, string>>,
  { env, protocol, after }: { readonly env: Environment; readonly protocol: ReceiverProtocol; readonly after: After },
): Promise<Delivery> {
  const body = gzip(text);
  const secret = secretHeader && { [secretHeader.name]: secretNamed(env, secretHeader.secret) ?? "" };
  const send = async (url: string, redirects: number, signal: AbortSignal): Promise<Response> => {
    const isOwn = new URL(url).origin === new URL(to).origin;
    const headers = { ...ownHeaders, "user-agent": USER_AGENT, "content-encoding": "gzip", ...(isOwn && secret) };
    const response = await fetch(url, { method: "POST", body, headers, signal, redirect: "manual" });
    // Redirects other than 307 and 308 would turn the request into a GET without the batch.
    const location = [307, 308].includes(response.status) ? response.headers.get("location") : null;
    if (location === null || redirects === EXPORT_REDIRECTS) return response;
    await response.body?.cancel();
    return send(new URL(location, url).href, redirects + 1, signal);
  };
  try {
    return await within(after, LIMITS.exportSendMillis, async (signal) =>
      deliveryOf(await send(to, 0, signal), protocol),
    );
  } catch (problem) {
    return { kind: "failed", problem: `${problem}` };
  }
}

async function deliveryOf(response: Response, { retried, partialSuccessOf }: ReceiverProtocol): Promise<Delivery> {
  const { ok, status, headers } = response;
  if (ok && partialSuccessOf) return { kind: "sent", partly: partialSuccessOf(await beginningOf(response)) };
  await response.body?.cancel();
  if (ok) return { kind: "sent" };
  if (!retried.includes(status) && !isFailedConnection(status)) return { kind: "dropped", status };
  const retryAfterMillis = retryAfterOf(headers.get("retry-after"), Date.now());
  return { kind: "failed", problem: `the response has the status ${status}`, retryAfterMillis };
}

/** Reads a body as text, until it ends, breaks off or exceeds `exportResponseCharacters.read`. */
async function beginningOf({ body }: Response): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  try {
    for await (const piece of body ?? []) {
      text += decoder.decode(piece, { stream: true });
      if (text.length > LIMITS.exportResponseCharacters.read) break;
    }
    return text;
  } catch {
    // The status says that the receiver has the batch, so a broken body is no reason to send it again.
    return text;
  }
}
