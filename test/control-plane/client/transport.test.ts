// The transport below command line, client and dashboard: lines however they are cut, silence, and leaving a stream.

import { afterEach, expect, test, vi } from "vitest";
import { type ApiEndpoint, followApi } from "../../../control-plane/client/transport.web.ts";

const CALL = { path: "/v1/tail", timeoutMillis: 1000 };

/** An API whose response the test writes. Like that of `fetch`, the response fails when its request is aborted. */
function streaming() {
  const stream = new TransformStream<Uint8Array, Uint8Array>();
  const writer = stream.writable.getWriter();
  const signals: AbortSignal[] = [];
  const endpoint: ApiEndpoint = {
    api: "http://control.test",
    fetch: async (_url, { signal }) => {
      signals.push(signal);
      signal.addEventListener("abort", () => void writer.abort(signal.reason));
      return new Response(stream.readable);
    },
  };
  return { endpoint, writer, signals };
}

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

afterEach(() => vi.useRealTimers());

test("lines are whole wherever the stream is cut, also within a character, and the last needs no line feed", async () => {
  const bytes = bytesOf('"Zürich"\nnot JSON\n{"a":1}');
  for (let cut = 1; cut < bytes.length; cut += 1) {
    const { endpoint, writer } = streaming();
    const seen: unknown[] = [];
    const following = followApi(endpoint, CALL, (lines) => {
      seen.push(...lines);
      return "more";
    });
    await writer.write(bytes.slice(0, cut));
    await writer.write(bytes.slice(cut));
    await writer.close();
    expect(await following).toBeUndefined();
    expect(seen).toEqual(["Zürich", undefined, { a: 1 }]);
  }
});

test("a stream may last longer than its timeout, but may not be silent for that long", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const { endpoint, writer, signals } = streaming();
  const following = followApi(endpoint, CALL, () => "more");
  for (let line = 0; line < 3; line += 1) {
    await writer.write(bytesOf("1\n"));
    await vi.advanceTimersByTimeAsync(CALL.timeoutMillis - 1);
  }
  expect(signals[0]?.aborted).toBe(false);
  await vi.advanceTimersByTimeAsync(1);
  expect(await following).toMatchObject({ kind: "unreachable", cause: { name: "TimeoutError" } });
});

test("a reader that has enough ends the request, which is no failure", async () => {
  const { endpoint, writer, signals } = streaming();
  const following = followApi(endpoint, CALL, () => "enough");
  await writer.write(bytesOf("1\n"));
  expect(await following).toBeUndefined();
  expect(signals[0]?.aborted).toBe(true);
});
