// Both ends of an upload: an origin that notes how each request ended, and a client on a raw socket.

import type { IncomingMessage } from "node:http";
import { connect } from "node:net";
import { buffer } from "node:stream/consumers";
import { startServer } from "../../fixtures/local-server.node.ts";

/** `short` is the worst: the request ended properly, but without all of its bytes. */
export type Ending = "open" | "whole" | "short" | "broken";

/** The bytes of every upload of this size. Their period is a prime, so a lost or swapped chunk changes them. */
const contentOf = (size: number): Buffer => Buffer.alloc(size, Buffer.from([...Array(251).keys()]));

export interface UploadOrigin {
  readonly url: string;
  /** The state of each request for a URL. */
  endings(url: string): Ending[];
  /** Resolves when some bytes of the upload to this URL have arrived. */
  begun(url: string): Promise<void>;
  ended(url: string): Promise<void>;
  stop(): void;
}

/** The header `X-Size` says how large an upload should be. With `X-Refuse`, the origin responds before it reads. */
export async function startUploadOrigin(): Promise<UploadOrigin> {
  type Signal = PromiseWithResolvers<void>;
  const records = new Map<string, { endings: Ending[]; begun: Signal; ended: Signal }>();
  const recordOf = (url: string) => {
    const record = records.get(url) ?? { endings: [], begun: Promise.withResolvers(), ended: Promise.withResolvers() };
    records.set(url, record);
    return record;
  };
  const endingOf = (request: IncomingMessage): Promise<Ending> =>
    buffer(request).then(
      (bytes) => (bytes.equals(contentOf(Number(request.headers["x-size"] ?? 0))) ? "whole" : "short"),
      () => "broken",
    );
  const server = await startServer(async (request, response) => {
    const { endings, begun, ended } = recordOf(request.url ?? "");
    const index = endings.push("open") - 1;
    if (request.headers["x-refuse"] !== undefined) {
      request.resume();
      response.writeHead(413).write("too ");
      return void setImmediate(() => response.end("large"));
    }
    request.once("readable", () => begun.resolve());
    endings[index] = await endingOf(request);
    ended.resolve();
    response.end("saved");
  });
  return {
    url: server.url,
    endings: (url) => [...recordOf(url).endings],
    begun: (url) => recordOf(url).begun.promise,
    ended: (url) => recordOf(url).ended.promise,
    stop: server.stop,
  };
}

export type Framing = "with a length" | "in chunks";

export interface Upload {
  readonly url: string;
  readonly framing: Framing;
  readonly size: number;
  readonly headers: Readonly<Record<string, string>>;
}

/** Sends an upload's head and first half to the server at `address`. */
export async function beginUpload(address: string, { url, framing, size, headers }: Upload) {
  const { host, port } = new URL(address);
  const socket = connect(Number(port), "127.0.0.1").on("error", () => socket.destroy());
  const isChunked = framing === "in chunks";
  const framed = (bytes: Buffer): Buffer =>
    isChunked ? Buffer.concat([Buffer.from(`${bytes.length.toString(16)}\r\n`), bytes, Buffer.from("\r\n")]) : bytes;
  const write = (bytes: Buffer | string) => new Promise((resolve) => socket.write(bytes, resolve));
  const length = isChunked ? { "transfer-encoding": "chunked" } : { "content-length": size };
  const lines = Object.entries({ host, "x-size": size, ...length, ...headers }).map((line) => line.join(": "));
  const response = new Promise<string>((resolve) => {
    let received = "";
    socket.on("close", () => resolve("none"));
    socket.on("data", (data) => {
      received += data;
      const whole = wholeResponseIn(received);
      if (whole !== undefined) resolve(whole);
    });
  });
  const content = contentOf(size);
  socket.write(`POST ${url} HTTP/1.1\r\n${lines.join("\r\n")}\r\n\r\n`);
  await write(framed(content.subarray(0, size / 2)));
  return {
    socket,
    /** The status and the body, once both are complete. A problem's body is its code. */
    response,
    finish: () => write(Buffer.concat([framed(content.subarray(size / 2)), Buffer.from(isChunked ? "0\r\n\r\n" : "")])),
  };
}

function wholeResponseIn(received: string): string | undefined {
  const [, status, head = "", rest = ""] = /^HTTP\/1\.1 (\d+)(.*?)\r\n\r\n(.*)$/s.exec(received) ?? [];
  const length = /^content-length: (\d+)/im.exec(head)?.[1];
  if (length === undefined ? !rest.endsWith("0\r\n\r\n") : rest.length < Number(length)) return undefined;
  const body = length === undefined ? rest.replace(/[0-9a-f]+\r\n(.*?)\r\n/gis, "$1") : rest;
  return `${status} ${/problem\+json/.test(head) ? JSON.parse(body).code : body}`;
}
