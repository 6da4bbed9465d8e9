// Clients that disconnect, with real processes: a request without clients is also cancelled at the origin, through the
// front door, an edge, a shard and a shield in another region, and returns its turn. The runtime notices a reset but
// not a close, so each hop could fail to cancel.

import { once } from "node:events";
import type { ServerResponse } from "node:http";
import { connect, type Socket } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

/** The origin's open responses. Responses to `/silent/` wait for the test; all others end at once. */
const open = new Set<ServerResponse>();
const received: string[] = [];
/** Silent paths that the origin serves from now on. */
const released = new Set<string>();
const respond = (response: ServerResponse) => response.writeHead(200, { "cache-control": "max-age=600" }).end("page");
const origin = await serve((request, response) => {
  received.push(request.url ?? "");
  if (released.has(request.url ?? "")) return void respond(response);
  if (!request.url?.startsWith("/silent/")) {
    response.writeHead(200, { "cache-control": "no-store" }).end("page");
    return;
  }
  open.add(response);
  response.on("close", () => open.delete(response));
});
let cdn: Running;

beforeAll(async () => {
  cdn = await startCdn({
    input: {
      origins: { slow: { url: origin.url, shield: "enam", maxConcurrent: 3 } },
      regions: { weur: { shards: 1 }, enam: { shards: 1 }, apac: {} },
      routes: [
        { name: "own", origin: "slow", match: { paths: ["*/own"] }, mode: "bypass" },
        { name: "pages", origin: "slow" },
      ],
    },
  });
});
afterAll(() => cdn?.end());

/** Sends a request and returns the connection. Nothing reads from it. */
function sendRequest(port: number, path: string): Socket {
  const socket = connect(port, "127.0.0.1");
  socket.on("error", () => undefined);
  socket.write(`GET ${path} HTTP/1.1\r\nHost: site.test\r\n\r\n`);
  return socket;
}

/**
 * Requests for one page at an edge. They have all arrived when a request that was sent after them gets its response.
 */
async function crowd(path: string, count: number): Promise<Socket[]> {
  const edge = cdn.cluster.edges.weur ?? "";
  const first = sendRequest(Number(new URL(edge).port), path);
  await expect.poll(() => open.size).toBe(1);
  const others = Array.from({ length: count - 1 }, () => sendRequest(Number(new URL(edge).port), path));
  await Promise.all(others.map((socket) => once(socket, "connect")));
  await passEdge();
  return [first, ...others];
}

const passEdge = () => cdn.request(`${cdn.cluster.edges.weur}/answered/own`);
const passDoor = () => cdn.request(`${cdn.cluster.frontDoor}/answered/own`);

test("requests that wait at an edge get the response to the first one, whose client has reset its connection", async () => {
  const [leader, ...followers] = await crowd("/silent/crowd/page", 5);
  leader?.resetAndDestroy();
  await passEdge();
  // Whether a body is shared depends on how fast it arrives.
  for (const response of open) response.writeHead(204, { "cache-control": "max-age=600" }).end();
  const heads = await Promise.all(followers.map(async (socket) => `${(await once(socket, "data"))[0]}`));
  // If the first request had ended with its client, one of the others would have had to fetch the page.
  for (const head of heads) expect(head).toMatch(/^HTTP\/1.1 204 .*, meridian-edge;fwd=uri-miss;collapsed/s);
  for (const socket of followers) socket.destroy();
  await expect.poll(() => open.size).toBe(0);
});

test("their fill is given up when the last of them has left", async () => {
  for (const socket of await crowd("/silent/left-crowd/page", 3)) {
    socket.resetAndDestroy();
    await passEdge();
  }
  await expect.poll(() => open.size).toBe(0);
});

test("a visitor who waits for a scout gets the page, although the scout's client has reset its connection", async () => {
  const { frontDoor } = cdn.cluster;
  const path = "/silent/scouted/page";
  const leader = sendRequest(Number(new URL(frontDoor).port), path);
  await expect.poll(() => open.size).toBe(1);
  const follower = sendRequest(Number(new URL(frontDoor).port), path);
  await once(follower, "connect");
  await passDoor();
  leader.resetAndDestroy();
  await passDoor();
  expect(received.filter((url) => url === path)).toHaveLength(1);

  released.add(path);
  for (const response of open) respond(response);
  expect(`${(await once(follower, "data"))[0]}`).toMatch(/^HTTP\/1.1 200 /);
  follower.destroy();
  await cdn.filled();
  // The scout of the client that has left, and the fill.
  expect(received.filter((url) => url === path)).toHaveLength(2);
});

test.each([
  ["shared page, by a close at the front door", "front", "page", "destroy", 3],
  ["shared page, by a reset at an edge", "weur", "page", "resetAndDestroy", 3],
  // It goes straight from the edge to the origin, where no shield's limiter limits it.
  ["page of a route without a cache, by a close at the front door", "front", "own", "destroy", 8],
] as const)(
  "a %s, is given up at the origin, and the next client has its turn",
  async (_, door, kind, leave, atOnce) => {
    const { frontDoor, edges } = cdn.cluster;
    const port = Number(new URL(door === "front" ? frontDoor : (edges.weur ?? "")).port);
    const sockets = Array.from({ length: 8 }, (_, index) => sendRequest(port, `/silent/${door}-${index}/${kind}`));
    await expect.poll(() => open.size).toBe(atOnce);
    for (const socket of sockets) socket[leave]();
    await expect.poll(() => open.size).toBe(0);
    expect((await cdn.request(`${edges.weur}/answered/${door}/${kind}`)).status).toBe(200);
  },
);
