// WebSockets on a cached route without settings: real clients, and crowds that only look like them. The origin
// has a page at every URL, and a socket for one subprotocol at the same URLs, as development servers do.

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, get, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { CLIENT_HANDSHAKE_TRIALS } from "../../edge/request/handshakes.ts";
import { echoWebSocket } from "../../origin/example/websocket.node.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";

let pages = 0;
const options = {
  keepAliveTimeout: 0,
  shouldUpgradeCallback: ({ headers }: IncomingMessage) => headers["sec-websocket-protocol"] === "reload",
};
const origin = createServer(options, (_, response) => {
  pages += 1;
  response.writeHead(200, { "cache-control": "public, max-age=600", "content-type": "text/html" }).end("a page");
}).on("upgrade", echoWebSocket);

let cdn: Running;
beforeAll(async () => {
  await once(origin.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(origin.address() as AddressInfo).port}`;
  cdn = await startCdn(27_187, {
    input: { origins: { site: { url } }, regions: { weur: {} }, routes: [{ name: "pages", origin: "site" }] },
  });
});
afterAll(async () => {
  await cdn?.end();
  origin.close();
});

/** "connected", or the text of the response to a handshake. */
function shake(path: string, protocol: string): Promise<string> {
  const headers = {
    connection: "Upgrade",
    upgrade: "websocket",
    "sec-websocket-version": "13",
    "sec-websocket-key": randomBytes(16).toString("base64"),
    "sec-websocket-protocol": protocol,
  };
  return new Promise((resolve, reject) => {
    get(cdn.cluster.frontDoor + path, { headers, agent: false })
      .on("response", (response) => resolve(response.toArray().then((pieces) => pieces.join(""))))
      .on("upgrade", (_, socket) => {
        socket.destroy();
        resolve("connected");
      })
      .on("error", reject);
  });
}

/** The different results of so many handshakes at once. */
const crowd = async (length: number, one: (index: number) => Promise<string>): Promise<string[]> => [
  ...new Set(await Promise.all(Array.from({ length }, (_, index) => one(index)))),
];

test("hundreds of clients connect at once, at the URL of a stored page", async () => {
  await cdn.prime("/both");
  expect(await crowd(300, () => shake("/both", "reload"))).toEqual(["connected"]);
  expect((await cdn.visit("/both")).text).toBe("a page");
});

test("a crowd with the fields of a handshake gets the stored page", async () => {
  await cdn.prime("/page");
  pages = 0;
  expect(await crowd(200, (index) => shake("/page", `other-${index}`))).toEqual(["a page"]);
  expect(pages).toBe(CLIENT_HANDSHAKE_TRIALS);
});

test("a wrong handshake, however often it is repeated, does not lock a right one out", async () => {
  expect(await crowd(20, () => shake("/shared", "other"))).toEqual(["a page"]);
  expect(await shake("/shared", "reload")).toBe("connected");
});
