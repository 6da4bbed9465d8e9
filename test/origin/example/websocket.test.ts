// The example origin's echo, with Node's own client.

import { once } from "node:events";
import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { MiB } from "../../../config/runtime/units.ts";
import { echoWebSocket } from "../../../origin/example/websocket.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";

async function connect(): Promise<WebSocket> {
  const { host } = await serve(createServer().on("upgrade", echoWebSocket));
  const socket = new WebSocket(`ws://${host}`);
  socket.binaryType = "arraybuffer";
  onTestFinished(() => socket.close());
  await once(socket, "open");
  return socket;
}

test("text comes back as text, and 1 MiB of bytes as bytes", async () => {
  const socket = await connect();
  socket.send("grüß");
  expect((await once(socket, "message"))[0].data).toBe("grüß");
  socket.send(new Uint8Array(MiB));
  expect((await once(socket, "message"))[0].data.byteLength).toBe(MiB);
});

test("a longer message closes the connection with the code for too much", async () => {
  const socket = await connect();
  socket.send(new Uint8Array(MiB + 1));
  expect((await once(socket, "close"))[0].code).toBe(1009);
});
