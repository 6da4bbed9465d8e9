// The command line's connections without a proxy, against servers on loopback.

import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { createServer as createTcpServer, type Server } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { CONNECT_MILLIS, directConnections } from "../../../control-plane/client/direct-connections.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";

async function connectTo(server: Server, scheme = "http") {
  const origin = `${scheme}://${(await serve(server)).host}`;
  const connections = directConnections(origin);
  onTestFinished(async () => {
    vi.useRealTimers();
    await connections.close();
  });
  return (signal = new AbortController().signal) => connections.send(origin, { method: "GET", headers: {}, signal });
}

const beginsBody: RequestListener = (_request, response) => void response.write("te");

it("rejects with the signal's reason while it waits for the headers", async () => {
  const [stopping, reason] = [new AbortController(), new Error("too late")];
  const send = await connectTo(createServer(() => stopping.abort(reason)));
  await expect(send(stopping.signal)).rejects.toBe(reason);
});

it("rejects with the signal's reason while it reads the body", async () => {
  const [stopping, reason] = [new AbortController(), new Error("too late")];
  const send = await connectTo(createServer(beginsBody));
  const text = (await send(stopping.signal)).text();
  stopping.abort(reason);
  await expect(text).rejects.toBe(reason);
});

it("fails a body that the server cuts off", async () => {
  const server = createServer(beginsBody);
  const response = await (await connectTo(server))();
  server.closeAllConnections();
  await expect(response.text()).rejects.toMatchObject({ code: "ECONNRESET" });
});

it("gives up on a TLS handshake that does not finish", async () => {
  const server = createTcpServer((socket) => socket.on("error", () => undefined).resume());
  const send = await connectTo(server, "https");
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const sent = send();
  await once(server, "connection");
  vi.advanceTimersByTime(CONNECT_MILLIS);
  await expect(sent).rejects.toMatchObject({ code: "UND_ERR_CONNECT_TIMEOUT" });
});

it("lets a response take longer than a connection may", async () => {
  const server = createServer();
  const send = await connectTo(server);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const sent = send();
  const [, response] = await once(server, "request");
  vi.advanceTimersByTime(CONNECT_MILLIS);
  response.end("tea");
  expect(await (await sent).text()).toBe("tea");
});
