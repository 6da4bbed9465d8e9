// How the door writes a request with a body to its target, over real sockets. On Windows, a body that follows its head
// in a second write can cost the response. A reader may get two writes as one, so these tests watch the writer.

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { ClientRequest, RequestListener } from "node:http";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { Client } from "../../../../control-plane/local/door/client.node.ts";
import { hand } from "../../../../control-plane/local/door/proxy.node.ts";
import { serve } from "../../../fixtures/scoped.node.ts";

const listen = async (listener: RequestListener): Promise<number> => (await serve(listener)).port;

/** Records each write of Node's HTTP client to the operating system. */
function recordWrites(): string[] {
  const writes: string[] = [];
  const latin1 = (chunk: string | Buffer): string => chunk.toString("latin1");
  const onRequest = (message: unknown): void => {
    (message as { request: ClientRequest }).request.once("socket", (socket) => {
      const { _write: write, _writev: writev } = socket;
      socket._write = (chunk, encoding, done) => {
        if (chunk.length > 0) writes.push(latin1(chunk));
        write.call(socket, chunk, encoding, done);
      };
      socket._writev = (chunks, done) => {
        writes.push(chunks.map(({ chunk }) => latin1(chunk)).join(""));
        writev?.call(socket, chunks, done);
      };
    });
  };
  subscribe("http.client.request.created", onRequest);
  onTestFinished(() => void unsubscribe("http.client.request.created", onRequest));
  return writes;
}

/** Sends the start of a POST, in one write, through a door to `target`. `rest` follows the common headers. */
async function post(target: RequestListener, rest: string) {
  const targets = [{ host: "127.0.0.1", port: await listen(target) }];
  const door = await listen((request, response) => void hand(new Client(request, response), { targets }));
  const writes = recordWrites();
  const socket = connect(door, "127.0.0.1").setEncoding("latin1");
  onTestFinished(() => void socket.destroy());
  let received = "";
  socket.on("data", (more) => (received += more));
  socket.write(`POST / HTTP/1.1\r\nHost: a.test\r\n${rest}`, "latin1");
  const receive = (part: string) => expect.poll(() => received).toContain(part);
  return { socket, writes, receive };
}

const refuse: RequestListener = (_request, response) => void response.writeHead(401).end();
const echo: RequestListener = async (request, response) => void response.end(`got ${await text(request)}.`);

test.each([
  ["a body with a length", "Content-Length: 2", "ab"],
  ["a chunked body", "Transfer-Encoding: chunked", "2\r\nab\r\n0\r\n\r\n"],
  ["an empty chunked body", "Transfer-Encoding: chunked", "0\r\n\r\n"],
])("%s that has arrived is sent in one write with its head", async (_, header, body) => {
  const { writes, receive } = await post(refuse, `${header}\r\n\r\n${body}`);
  await receive("HTTP/1.1 401");
  expect(writes.map((write) => write.slice(write.indexOf("\r\n\r\n") + 4))).toEqual([body]);
});

test.each([
  ["none of its body", "Content-Length: 2\r\n\r\n"],
  ["a part of its body", "Content-Length: 2\r\n\r\na"],
  ["no chunk", "Transfer-Encoding: chunked\r\n\r\n"],
  ["only a chunk's size", "Transfer-Encoding: chunked\r\n\r\n2\r\n"],
  ["Expect: 100-continue", "Expect: 100-continue\r\nContent-Length: 2\r\n\r\n"],
])("a client that has sent %s and waits gets the target's refusal", async (_, rest) => {
  await (await post(refuse, rest)).receive("HTTP/1.1 401");
});

test("a body that follows 100 Continue arrives", async () => {
  const { socket, receive } = await post(echo, "Expect: 100-continue\r\nContent-Length: 2\r\n\r\n");
  await receive("HTTP/1.1 100");
  socket.write("ab");
  await receive("got ab.");
});

test("each chunk of a streaming upload arrives before the next is sent", async () => {
  const mirror: RequestListener = (request, response) => void request.pipe(response);
  const { socket, receive } = await post(mirror, "Transfer-Encoding: chunked\r\n\r\n5\r\nfirst\r\n");
  await receive("first");
  socket.write("6\r\nsecond\r\n");
  await receive("second");
});

test.each(["", "ab"])("a header keeps its bytes if the body so far is %j", async (body) => {
  const name: RequestListener = (request, response) => void response.end(encodeURI(`${request.headers.name}.`));
  const { receive } = await post(name, `Name: caf\xe9\r\nContent-Length: 2\r\n\r\n${body}`);
  await receive(encodeURI("caf\xe9."));
});
