// WebSockets on a cached route without settings: real clients, and crowds that only look like them. The origin
// has a page at every URL, and a socket for one subprotocol at the same URLs, as development servers do.

import { randomBytes } from "node:crypto";
import { createServer, get, type IncomingMessage } from "node:http";
import { expect, test } from "vitest";
import { CLIENT_HANDSHAKE_ATTEMPTS } from "../../../edge/request/handshakes.ts";
import { echoWebSocket } from "../../../origin/example/websocket.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { addSite, cdn } from "./cdn.node.ts";

let pages = 0;
const options = {
  keepAliveTimeout: 0,
  shouldUpgradeCallback: ({ headers }: IncomingMessage) => headers["sec-websocket-protocol"] === "reload",
};
const origin = createServer(options, (_, response) => {
  pages += 1;
  response.writeHead(200, { "cache-control": "public, max-age=600", "content-type": "text/html" }).end("a page");
}).on("upgrade", echoWebSocket);

addSite("sockets", { url: (await serve(origin)).url, shield: "weur" }, [
  { name: "sockets", match: { paths: ["/both", "/page", "/shared"] } },
]);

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

test("a crowd with the headers of a handshake gets the stored page", async () => {
  await cdn.prime("/page");
  pages = 0;
  expect(await crowd(200, (index) => shake("/page", `other-${index}`))).toEqual(["a page"]);
  expect(pages).toBe(CLIENT_HANDSHAKE_ATTEMPTS);
});

test("a wrong handshake, however often it is repeated, does not lock a right one out", async () => {
  expect(await crowd(20, () => shake("/shared", "other"))).toEqual(["a page"]);
  expect(await shake("/shared", "reload")).toBe("connected");
});
