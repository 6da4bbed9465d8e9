// The origin shell in workerd against real sockets that misbehave: each kind of failure has its own response, and a
// client's own errors never count against the origin. No test measures time.

import { once } from "node:events";
import { connect } from "node:net";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { convertV4MiniflareOptions, Miniflare } from "miniflare";
import { WebSocket } from "undici";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { LIMITS } from "../../config/limits.ts";
import { originSchema } from "../../config/schema/origin-schema.ts";
import { BrokenServer } from "./origin-failures/broken-server.ts";

const server = new BrokenServer();
const instances: Miniflare[] = [];
let script = "";
let originPort = 0;

beforeAll(async () => {
  originPort = await server.listen();
  const entry = fileURLToPath(new URL("./origin-failures/origin-client.worker.ts", import.meta.url));
  const bundle = await build({
    entryPoints: [entry],
    bundle: true,
    format: "esm",
    target: "es2024",
    external: ["cloudflare:workers", "node:*"],
    write: false,
  });
  script = bundle.outputFiles[0]?.text ?? "";
});
afterAll(async () => {
  await Promise.all(instances.map((instance) => instance.dispose()));
  server.close();
});

interface Setting {
  readonly origin?: Record<string, unknown>;
  readonly binding?: boolean;
}

/** For origins that fail by being silent. Any other origin has an hour: a busy machine delays its responses. */
const HURRIED = { headerTimeoutSeconds: 1, idleTimeoutSeconds: 1 };

/** Starts a Worker in front of an origin; returns its port. */
async function launch({ origin = {}, binding = false }: Setting = {}): Promise<number> {
  const config = originSchema.parse({
    url: `http://127.0.0.1:${originPort}`,
    headerTimeoutSeconds: 3600,
    idleTimeoutSeconds: 3600,
    ...origin,
  });
  const instance = new Miniflare(
    convertV4MiniflareOptions({
      modules: true,
      script,
      compatibilityDate: "2026-10-01",
      compatibilityFlags: ["nodejs_compat", "enable_request_signal"],
      cf: false,
      host: "127.0.0.1",
      port: 0,
      bindings: { ORIGIN: JSON.stringify(config), SHOP_SECRET: "s3cret" },
      durableObjects: { CLIENT: "ClientObject" },
      ...(binding && {
        serviceBindings: { ORIGIN_SHOP: { external: { address: `127.0.0.1:${originPort}`, http: {} } } },
      }),
    }),
  );
  instances.push(instance);
  return Number((await instance.ready).port);
}

const send = async (port: number, path: string, init: RequestInit = {}) => {
  const headers = { "x-test": path, ...(init.headers as Record<string, string>) };
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { ...init, headers });
  return (await response.json()) as { readonly text?: string; readonly headers?: string[][] };
};

describe("an origin", () => {
  let port = 0;
  beforeAll(async () => {
    port = await launch({ origin: { secretHeader: { name: "X-Secret", secret: "SHOP_SECRET" } } });
  });

  test("that works gets one request, with its own Host and the secret", async () => {
    const result = await send(port, "/echo", { headers: { "x-secret": "forged", "x-custom": "1" } });
    expect(result).toMatchObject({ kind: "response", status: 200, retried: false });
    expect(result.text).toMatch(new RegExp(`^host: 127.0.0.1:${originPort}\r$`, "im"));
    expect(result.text).toMatch(/^x-secret: s3cret$/im);
    expect(result.text).toMatch(/^x-custom: 1\r$/im);
    expect(result.text).not.toContain("forged");
    expect(server.counts.get("/echo")).toBe(1);
  });

  test("that resets new connections is tried twice and then is a 502", async () => {
    expect(await send(await launch(), "/reset")).toMatchObject({ status: 502, proxyError: "connection_terminated" });
    expect(server.counts.get("/reset")).toBe(2);
  });

  test("that stalls before its header causes a 504, after one request", async () => {
    expect(await send(await launch({ origin: HURRIED }), "/stall")).toMatchObject({
      status: 504,
      proxyError: "http_response_timeout",
    });
    expect(server.counts.get("/stall")).toBe(1);
  });

  test("that stalls in its body makes the read fail, and the slot is released", async () => {
    const hurried = await launch({ origin: { ...HURRIED, headerTimeoutSeconds: 3600 } });
    const stalled = { status: 200, bodyError: expect.stringContaining("paused") };
    expect(await send(hurried, "/body-stall")).toMatchObject(stalled);
    expect(await send(hurried, "/state", { headers: { "x-test": "/body-stall" } })).toMatchObject({ running: 0 });
  });

  test("that sends less than it announced makes the read fail: a part never looks complete", async () => {
    expect(await send(port, "/short")).toMatchObject({ status: 200, bodyError: expect.stringContaining("lost") });
  });

  test("that sends more than it announced has its response cut at that length, and later requests are not affected", async () => {
    for (let round = 0; round < 4; round += 1) {
      expect(await send(port, "/long")).toMatchObject({ status: 200, text: "hello" });
      expect(await send(port, `/after-${round}`, { headers: { "x-test": "/long" } })).toMatchObject({
        text: `hello from /after-${round}`,
      });
    }
  });

  test.each([3, 15, 0])(
    "that sends chunks and a length of %i has the chunks forwarded without a length",
    async (length) => {
      const result = await send(port, `/chunked-and-${length}`);
      expect(result).toMatchObject({ status: 200, text: "hello" });
      expect(result.headers?.filter(([name]) => name === "content-length")).toEqual([]);
      expect(server.counts.get(`/chunked-and-${length}`)).toBe(1);
    },
  );

  test.each([
    ["/coded", "http_response_transfer_coding"],
    ["/switches", "http_protocol_error"],
    ["/not-http", "http_protocol_error"],
    ["/bad-length", "http_protocol_error"],
    ["/two-lengths", "http_protocol_error"],
  ])("that responds with %s is a 502, %s, and gets one request", async (path, proxyError) => {
    expect(await send(port, path)).toMatchObject({ status: 502, proxyError });
    expect(server.counts.get(path)).toBe(1);
  });

  test("whose pooled connection is stale is retried without an error for the client", async () => {
    // The runtime itself repeats a GET once if the connection was pooled. The second reset is left to Meridian.
    server.flaky.push("ok", "reset", "reset", "ok");
    expect(await send(port, "/flaky")).toMatchObject({ retried: false });
    expect(await send(port, "/flaky")).toMatchObject({ retried: true, text: "hello from /flaky" });
  });

  test("has its redirects, separate cookies and encoded bytes forwarded unchanged", async () => {
    expect(await send(port, "/redirect")).toMatchObject({
      status: 302,
      headers: expect.arrayContaining([["location", "/elsewhere"]]),
    });
    const cookies = await send(port, "/cookies");
    expect(cookies.headers?.filter(([name]) => name === "set-cookie")).toHaveLength(2);
    // Miniflare, like Cloudflare, decodes an encoding that the Worker's request does not accept.
    expect(await send(port, "/gzip", { headers: { "accept-encoding": "gzip" } })).toMatchObject({
      text: "not really gzip",
      headers: expect.arrayContaining([["content-encoding", "gzip"]]),
    });
  });

  test("gets an upload complete and with its length", async () => {
    const before = server.uploaded;
    const body = "x".repeat(300_000);
    expect(await send(port, "/upload", { method: "POST", body })).toMatchObject({ text: "hello from /upload" });
    expect(server.uploaded - before).toBe(300_000);
  });

  test("may send events indefinitely without occupying a slot", async () => {
    const response = await fetch(`http://127.0.0.1:${port}/through/events`, {
      // Otherwise Miniflare's local entry would compress the response, and delay the events for that.
      headers: { "x-test": "events", "accept-encoding": "identity" },
    });
    const reader = response.body?.getReader();
    const first = await reader?.read();
    expect(new TextDecoder().decode(first?.value)).toBe("data: one\n\n");
    expect(await send(port, "/state", { headers: { "x-test": "events" } })).toMatchObject({ running: 0 });
    await reader?.cancel();
  });

  test("may accept a WebSocket, which occupies no slot", async () => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/socket`);
    const message = await new Promise((resolve, reject) => {
      socket.addEventListener("message", (event) => resolve(event.data));
      socket.addEventListener("error", reject);
    });
    expect(message).toBe("hello");
    expect(await send(port, "/state", { headers: { "x-test": "" } })).toMatchObject({ running: 0 });
    socket.close();
  });
});

test("an origin that is not listening is a 502, and after enough failures it is not contacted any more", async () => {
  // A port that was free a moment ago, on a loopback address that nothing else here uses.
  const port = await launch({
    origin: { url: `http://127.0.0.99:${originPort}`, breakerFailures: 3, breakerOpenSeconds: 600, retryBudget: 0 },
  });
  // All requests go to one object and so to one breaker. A lost section of a single object might be that object's own
  // fault.
  const headers = { "x-test": "nobody-listens" };
  for (let index = 0; index < 3; index += 1) {
    const failed = { status: 502, proxyError: "connection_terminated" };
    expect(await send(port, `/part-${index}`, { headers })).toMatchObject(failed);
  }
  const refused = await send(port, "/", { headers });
  expect(refused).toMatchObject({ error: "breaker-open", status: 503, retryAfterSeconds: expect.any(Number) });
  expect(server.counts.has("/")).toBe(false);
});

test("a name that does not resolve is a 502", async () => {
  const port = await launch({ origin: { url: "http://nowhere.invalid" } });
  expect(await send(port, "/")).toMatchObject({ status: 502, proxyError: "dns_error" });
});

test("a client that aborts its upload does not count against the origin", async () => {
  const port = await launch({ origin: { breakerFailures: 1, maxConcurrent: 1 } });
  const client = connect(port, "127.0.0.1");
  await once(client, "connect");
  client.write("POST /half HTTP/1.1\r\nHost: a\r\nx-test: half\r\nContent-Length: 200000\r\n\r\n");
  // More than is buffered before the origin is contacted, and less than the announced length.
  client.write("x".repeat(LIMITS.uploadHeadBytes + 1));
  await server.untilRequested("/half");
  client.resetAndDestroy();
  // The next request can only start once the first one has returned its slot, which is the only one.
  expect(await send(port, "/whole", { headers: { "x-test": "half" } })).toMatchObject({ text: "hello from /whole" });
  expect(await send(port, "/state", { headers: { "x-test": "half" } })).toMatchObject({ breaker: "closed" });
});

test("a response that is never read still releases its slot", async () => {
  const port = await launch({ origin: { maxConcurrent: 1, queueTimeoutSeconds: 30, idleTimeoutSeconds: 1 } });
  const headers = { "x-test": "forgotten" };
  expect(await send(port, "/forget/body-stall", { headers })).toMatchObject({ status: 200 });
  expect(await send(port, "/next", { headers })).toMatchObject({ text: "hello from /next" });
});

test("a client whose connection is reset while the body stalls releases the slot at once", async () => {
  const port = await launch({ origin: { maxConcurrent: 1, queueTimeoutSeconds: 30 } });
  const client = connect(port, "127.0.0.1");
  client.write("GET /through/body-stall HTTP/1.1\r\nHost: a\r\nx-test: stopped\r\n\r\n");
  await once(client, "data");
  client.resetAndDestroy();
  const headers = { "x-test": "stopped" };
  expect(await send(port, "/after-stop", { headers })).toMatchObject({ text: "hello from /after-stop" });
});

test("a binding can send any Host; without one a client's Host is never resolved", async () => {
  const headers = { "x-client-host": "www.example" };
  const bound = await launch({ origin: { host: "client" }, binding: true });
  expect((await send(bound, "/echo", { headers })).text).toMatch(/^host: www\.example\r$/im);
  const local = await launch({ origin: { host: "client" } });
  expect((await send(local, "/echo", { headers })).text).toContain(`127.0.0.1:${originPort}\r`);
  const unbound = await launch({ origin: { url: "http://origin.invalid", host: "client" } });
  expect(await send(unbound, "/echo", { headers })).toMatchObject({ error: "not-configured" });
});

test("without its secret in the environment an origin is not contacted", async () => {
  const port = await launch({ origin: { secretHeader: { name: "X-Secret", secret: "NO_SUCH_SECRET" } } });
  expect(await send(port, "/needs-secret")).toMatchObject({ error: "not-configured", status: 502 });
  expect(server.counts.has("/needs-secret")).toBe(false);
});
