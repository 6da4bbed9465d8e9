// What a receiver of logs, traces or metrics gets, and what its response means.

import { afterEach, expect, test, vi } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { type Delivery, post } from "../../../config/rpc/telemetry-post.worker.ts";
import { OTLP } from "../../../config/runtime/telemetry/otlp.ts";
import { after } from "../../../config/runtime/time/timers.worker.ts";

afterEach(() => {
  vi.unstubAllGlobals();
});

/** Posts to a collector that sends these responses in turn, the last one repeatedly. */
async function postTo(...responses: (() => Response)[]) {
  const received: unknown[] = [];
  vi.stubGlobal("fetch", async (to: string, init: RequestInit) => {
    expect(init.redirect).toBe("manual");
    expect(new Headers(init.headers).get("user-agent")).toBe("Meridian");
    const plain = new Response(init.body).body?.pipeThrough(new DecompressionStream("gzip"));
    received.push([to, new Headers(init.headers).get("x-key"), await new Response(plain).text()]);
    return responses[Math.min(received.length, responses.length) - 1]?.();
  });
  const receiver = { to: "https://otel.example/", secretHeader: { name: "X-Key", secret: "TOKEN" } };
  const env = { TOKEN: "secret" } as unknown as Environment;
  return { delivery: await post(receiver, "lines", {}, { env, protocol: OTLP, after }), received };
}

const replyWith = (status: number, headers?: Record<string, string>) => () => new Response(null, { status, headers });

test.each<[number, Delivery["kind"]]>([
  [200, "sent"],
  [302, "dropped"],
  [413, "dropped"],
  [500, "dropped"],
  ...[429, 503, 520, 521, 522, 523, 524, 525, 526, 530].map((status): [number, "failed"] => [status, "failed"]),
])("a receiver that returns %d gets the secret and a compressed text, which is then %s", async (status, kind) => {
  const { delivery, received } = await postTo(replyWith(status, { location: "https://login.example/" }));
  expect(delivery.kind).toBe(kind);
  expect(received).toEqual([["https://otel.example/", "secret", "lines"]]);
});

test("a failure says how long the receiver asks to wait", async () => {
  const { delivery } = await postTo(replyWith(429, { "retry-after": "120" }));
  expect(delivery).toMatchObject({ kind: "failed", retryAfterMillis: 120_000 });
});

test("a connection that fails is a failed delivery", async () => {
  const { delivery } = await postTo(() => {
    throw new Error("Network connection lost");
  });
  expect(delivery).toEqual({ kind: "failed", problem: "Error: Network connection lost" });
});

test.each([
  ['{"partialSuccess":{"rejectedSpans":"3","errorMessage":"too old"}}', { rejected: 3, reason: "too old" }],
  ['{"partialSuccess":{"rejectedDataPoints":2}}', { rejected: 2, reason: "" }],
  ['{"partialSuccess":{"errorMessage":"deprecated"}}', { rejected: 0, reason: "deprecated" }],
  ['{"partialSuccess":{"rejectedSpans":"-1"}}', undefined],
  ['{"partialSuccess":{}}', undefined],
  ["null", undefined],
  ["OK", undefined],
])("the success %s is read for rejected items", async (text, partly) => {
  expect((await postTo(() => new Response(text))).delivery).toEqual({ kind: "sent", partly });
});

test.each<[string, (controller: ReadableStreamDefaultController) => void]>([
  ["never ends", (controller) => controller.enqueue(new Uint8Array(4_096))],
  ["breaks off", (controller) => controller.error(new Error("reset"))],
])("a success whose body %s is a delivery", async (_, pull) => {
  expect((await postTo(() => new Response(new ReadableStream({ pull })))).delivery.kind).toBe("sent");
});

test("a batch follows redirects that keep it, and the secret stays with the receiver's origin", async () => {
  const redirects = [replyWith(308, { location: "/v1" }), replyWith(307, { location: "https://other.example/" })];
  const { delivery, received } = await postTo(...redirects, replyWith(200));
  expect(delivery.kind).toBe("sent");
  expect(received.slice(1)).toEqual([
    ["https://otel.example/v1", "secret", "lines"],
    ["https://other.example/", null, "lines"],
  ]);
});

test("a receiver that redirects for ever refuses the batch", async () => {
  expect((await postTo(replyWith(307, { location: "/" }))).delivery).toEqual({ kind: "dropped", status: 307 });
});
