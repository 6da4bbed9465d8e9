// Requests that are cached by their content, over real sockets through shard and shield: POSTs that only read, QUERY
// requests and GraphQL. The origin counts requests and responds with what it got.

import { createHash, randomBytes } from "node:crypto";
import { connect } from "node:net";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { Agent, request } from "undici";
import { afterAll, expect, test } from "vitest";
import { HIT } from "../../fixtures/cluster.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { addSite, cdn } from "./cdn.node.ts";

/** Every request that the origin got, as a line. */
const received: string[] = [];
const origin = await serve(async (incoming, response) => {
  const chunks: Buffer[] = [];
  for await (const chunk of incoming) chunks.push(chunk);
  const content = Buffer.concat(chunks);
  const digest = createHash("sha256").update(content).digest("hex");
  const shown = content.byteLength > 200 ? `${content.byteLength} ${digest}` : content.toString("latin1");
  const line = [incoming.method, incoming.url, incoming.headers["content-type"], shown].join(" ");
  received.push(line);
  if (incoming.headers["if-none-match"] === '"1"') {
    response.writeHead(incoming.method === "POST" ? 412 : 304).end();
    return;
  }
  response.writeHead(200, { "cache-control": "max-age=600", etag: '"1"', "cache-tag": "results" }).end(line);
});

const agent = new Agent();

afterAll(() => agent.destroy());

addSite("api", { url: origin.url, shield: "enam" }, [
  { name: "graphql", match: { paths: ["/graphql"] }, safePost: "graphql" },
  { name: "search", match: { paths: ["/search/*"] }, safePost: "always" },
  { name: "orders", match: { paths: ["/order"] } },
]);

interface Sent {
  readonly method?: string;
  readonly headers?: Record<string, string>;
  readonly region?: "weur" | "enam";
}

async function send(
  path: string,
  body: string | Buffer | Readable | null,
  { method = "POST", headers = {}, region }: Sent = {},
) {
  const response = await request(`${cdn.cluster.edges[region ?? "weur"]}${path}`, {
    method: method as "POST",
    headers: { "content-type": "application/json", ...headers },
    body,
    dispatcher: agent,
  });
  const cacheStatus = String(response.headers["cache-status"]);
  return { status: response.statusCode, cacheStatus, text: await response.body.text() };
}
const receivedFor = (path: string): number => received.filter((line) => line.includes(` ${path} `)).length;

test.each(["POST", "QUERY"])("equal contents of a %s share an entry, and different ones do not", async (method) => {
  const path = `/search/${method}`;
  const [first, again, other] = [
    await send(path, '{"q":"red"}', { method }),
    await send(path, '{"q":"red"}', { method }),
    await send(path, '{"q":"blue"}', { method }),
  ];
  expect(first.text).toBe(`${method} ${path} application/json {"q":"red"}`);
  expect([again.text, again.cacheStatus]).toEqual([first.text, expect.stringMatching(HIT)]);
  expect(other.text).toContain("blue");
  expect(receivedFor(path)).toBe(2);
});

test.each([
  ["QUERY", 304],
  ["POST", 200],
])("a stored response to a %s is revalidated, with the status %i", async (method, status) => {
  const path = `/search/again-${method}`;
  const [first, again] = [
    await send(path, "a", { method }),
    await send(path, "a", { method, headers: { "cache-control": "no-cache" } }),
  ];
  expect([again.status, again.text]).toEqual([200, first.text]);
  expect(again.cacheStatus).toContain(`meridian-shield;fwd=request;fwd-status=${status}`);
});

test("the headers that say what the content means, and the method, are in the key", async () => {
  const path = "/search/meaning";
  const texts = [
    await send(path, "a=1"),
    await send(path, "a=1", { headers: { "content-type": "text/plain" } }),
    await send(path, "a=1", { method: "QUERY" }),
    await send(path, null, { method: "GET" }),
    await send(path, null),
  ].map((response) => response.text);
  expect(new Set(texts).size).toBe(5);
  expect((await send(path, null)).cacheStatus).toMatch(HIT);
});

test("an explanation knows what is stored for the content of a request", async () => {
  const url = `${cdn.cluster.edges.weur}/search/explained`;
  await send("/search/explained", "a");
  const outcomeFor = async (content: string) => {
    const query = new URLSearchParams({ url, method: "POST", content, fields: "Content-Type: application/json" });
    const { json } = await cdn.api(`/v1/explain?live=true&${query}`);
    const { mode, live } = json as { mode: string; live: { region: string; next: { outcome: string } }[] };
    return [mode, live.find(({ region }) => region === "weur")?.next.outcome];
  };
  expect([await outcomeFor("a"), await outcomeFor("b")]).toEqual([
    ["cache", "hit"],
    ["cache", "fetched"],
  ]);
});

test("concurrent equal requests of two regions cost the origin one", async () => {
  const path = "/search/together";
  const responses = await Promise.all(
    Array.from({ length: 20 }, (_, index) => send(path, "same", { region: index % 2 === 0 ? "weur" : "enam" })),
  );
  expect(new Set(responses.map((response) => response.text)).size).toBe(1);
  expect(receivedFor(path)).toBe(1);
});

test.each([
  ["url", (path: string) => ({ urls: [`${cdn.cluster.edges.weur}${path}`] })],
  ["prefix", () => ({ prefixes: [`${cdn.cluster.edges.weur}/search/`] })],
  ["tag", () => ({ tags: ["results"] })],
  ["host", () => ({ hosts: ["127.0.0.1"] })],
])("a purge by %s removes the responses to all contents", async (kind, scopes) => {
  const path = `/search/purged-by-${kind}`;
  for (const body of ["a", "b"]) await send(path, body);
  const { status } = await cdn.api("/v1/purges", { ...scopes(path), wait: "complete" });
  expect(status).toBe(200);
  for (const body of ["a", "b"]) expect((await send(path, body)).cacheStatus).not.toContain("hit");
  expect(receivedFor(path)).toBe(4);
});

test.each([["with a length"], ["in chunks"]])("content %s that is too large reaches the origin whole", async (how) => {
  const path = `/search/large-${how.replaceAll(" ", "-")}`;
  const body = randomBytes(300_000);
  const digest = createHash("sha256").update(body).digest("hex");
  await send(path, "small");
  for (let time = 1; time <= 2; time += 1) {
    const response = await send(path, how === "in chunks" ? Readable.from([body]) : body);
    expect(response.text).toContain(`300000 ${digest}`);
    expect(response.cacheStatus).toContain("fwd=method;fwd-status=200;detail=content-too-large");
    expect(receivedFor(path)).toBe(1 + time);
  }
  // The route says that its POSTs change nothing.
  expect((await send(path, "small")).cacheStatus).toContain("hit");
});

test("compressed content stays as it is", async () => {
  const headers = { "content-encoding": "gzip" };
  const body = gzipSync("x".repeat(10_000) + randomBytes(200).toString("hex"));
  const digest = createHash("sha256").update(body).digest("hex");
  expect((await send("/search/gzip", body, { headers })).text).toContain(digest);
  expect((await send("/search/gzip", body, { headers })).cacheStatus).toContain("hit");
});

test("a client that waits for 100 Continue, and one that sends slowly in chunks, are served from the cache", async () => {
  await send("/search/slow", "abc");
  const { host, port } = new URL(cdn.cluster.edges.weur ?? "");
  const socket = connect(Number(port), "127.0.0.1");
  const response = text(socket);
  socket.write(
    `POST /search/slow HTTP/1.1\r\nHost: ${host}\r\nContent-Type: application/json\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n`,
  );
  for (const letter of "abc") {
    await new Promise((resolve) => socket.write(`1\r\n${letter}\r\n`, resolve));
  }
  socket.write("0\r\n\r\n");
  expect(/^cache-status: (.*)/im.exec(await response)?.[1]).toMatch(HIT);
});

test("GraphQL queries are cached, and a mutation reaches the origin each time and invalidates them", async () => {
  const query = JSON.stringify({ query: "{ products { name } }" });
  const mutation = JSON.stringify({ query: "mutation { buy(product: 7) }" });
  const statusOf = async (body: string) => (await send("/graphql", body)).cacheStatus;
  expect([await statusOf(query), await statusOf(query)].map((status) => status.includes("hit"))).toEqual([false, true]);
  const bought = await Promise.all([statusOf(mutation), statusOf(mutation)]);
  for (const status of bought) expect(status).toContain("detail=not-a-query");
  expect(received.filter((line) => line.includes("mutation")).length).toBe(2);
  expect(await statusOf(query)).not.toContain("hit");
});

test("on other routes every POST reaches the origin", async () => {
  for (let time = 0; time < 2; time += 1) expect((await send("/order", "1")).cacheStatus).toContain("fwd=method");
  expect(receivedFor("/order")).toBe(2);
});
