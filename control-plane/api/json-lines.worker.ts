// A response of JSON lines (`application/jsonl`), which is written while the client reads it. The stream ends if the
// requester's token expires or is revoked.

import type { Call, Mount } from "./route.worker.ts";

/** Sends a line, and waits until the client can take another. Never rejects. */
export type SendLine<Line> = (line: Line) => Promise<"sent" | "disconnected">;

/**
 * Streams the lines that `work` sends. `work` may continue after the client has disconnected. If it throws, `failure`
 * is logged.
 */
export function respondWithLines<Line>(
  { ports, created }: Mount,
  { context, token }: Pick<Call<unknown>, "context" | "token">,
  failure: string,
  work: (send: SendLine<Line>) => Promise<void>,
): Response {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const writer = writable.getWriter();
  const encoder = new TextEncoder();
  const send: SendLine<Line> = async (line) => {
    if (!(await created.isValid(ports, token))) return "disconnected";
    return writer.write(encoder.encode(`${JSON.stringify(line)}\n`)).then(
      () => "sent" as const,
      () => "disconnected" as const,
    );
  };
  const done = work(send)
    .catch((thrown: unknown) => ports.log(failure, { thrown }))
    .then(() => writer.close())
    .catch(() => undefined);
  context.executionCtx.waitUntil(done);
  return new Response(readable, { headers: { "content-type": "application/jsonl" } });
}
