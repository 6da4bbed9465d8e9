// Headers in messages to the platform, and bodies from it.

import { describe, expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { BodyBuffer, bodyFrom } from "../../../edge/body/body-buffer.ts";
import type { Body } from "../../../edge/body/source.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import {
  bodyOf,
  readNodeResponse,
  readTierRequest,
  toNodeInit,
  toNodeResponse,
  toPlatformHeaders,
} from "../../../edge/tier/message.worker.ts";
import type { RequestContext, ResponseMeta } from "../../../edge/tier/wire.ts";

test.each(["constructor", "__proto__", "toString", "x-plain"])("a header named %s arrives as it was sent", (name) => {
  const headers = toPlatformHeaders(
    HeadersList.from([
      [name, "one"],
      ["x", "y"],
      [name, "two"],
    ]),
  );
  expect(Object.keys(headers).sort()).toEqual([name.toLowerCase(), "x"].sort());
  expect(new Map(Object.entries(headers)).get(name.toLowerCase())).toBe("one, two");
});

const meta: ResponseMeta = { v: 1, answered: { outcome: "hit", by: "shard" }, cacheStatus: [], timings: {} };
const respond = (body: Body, caller: AbortController): Response =>
  toNodeResponse({ status: 200, headers: new HeadersList(), body, meta }, caller);

test("a stored body without Content-Length reaches the edge with its length, which a copy needs", () => {
  const body = { kind: "bytes", bytes: new Uint8Array(7) } as const;
  const sent = respond(body, new AbortController());
  expect(readNodeResponse(sent, epochMillis(0), epochMillis(0))?.body).toMatchObject({ kind: "stream", length: 7 });
});

describe("a response that the runtime neither reads nor cancels", () => {
  function arrivingBody() {
    const memory = { held: 0 };
    const buffer = new BodyBuffer("unread", (bytes) => {
      memory.held += bytes;
    });
    const body = bodyFrom(buffer, { body: { kind: "none" } });
    buffer.write(new Uint8Array(100_000));
    return { body, memory };
  }

  test("holds no memory if its caller has left before", () => {
    const [{ body, memory }, caller] = [arrivingBody(), new AbortController()];
    caller.abort();
    respond(body, caller);
    expect(memory.held).toBe(0);
  });

  test("returns its memory when its caller leaves, and does not end as if it were complete", async () => {
    const [{ body, memory }, caller] = [arrivingBody(), new AbortController()];
    const response = respond(body, caller);
    expect(memory.held).toBeGreaterThan(100_000);
    caller.abort(new Error("the caller has left"));
    expect(memory.held).toBe(0);
    await expect(response.arrayBuffer()).rejects.toThrow("the caller has left");
  });
});

describe("a body from another node", () => {
  /** A stream like a connection's: it delivers as many bytes as the reader has room for, up to `total`. */
  const connection = (total: number, atOnce = Number.POSITIVE_INFINITY) => {
    let left = total;
    return new ReadableStream({
      type: "bytes",
      pull(controller) {
        const view = controller.byobRequest?.view;
        if (view === null || view === undefined) throw new Error("the reader offers no room");
        if (left === 0) {
          controller.close();
          controller.byobRequest?.respond(0);
          return;
        }
        const given = Math.min(left, view.byteLength, atOnce);
        left -= given;
        controller.byobRequest?.respond(given);
      },
    });
  };
  const pieces = async (stream: ReadableStream<Uint8Array>, length: number | null): Promise<Uint8Array[]> => {
    const body = bodyOf(stream, length === null ? null : `${length}`);
    if (body.kind !== "stream") throw new Error("no stream");
    const source = body.open();
    const read: Uint8Array[] = [];
    for (let piece = await source.read(); piece !== undefined; piece = await source.read()) read.push(piece);
    return read;
  };
  const lengths = (read: readonly Uint8Array[]) => read.map(({ byteLength }) => byteLength);

  test("is read in large chunks, to its end", async () => {
    const total = 2 * EDGE_LIMITS.bodyReadBytes + 7;
    const expected = [EDGE_LIMITS.bodyReadBytes, EDGE_LIMITS.bodyReadBytes, 7];
    expect(lengths(await pieces(connection(total), total))).toEqual(expected);
    expect(lengths(await pieces(connection(total), null))).toEqual(expected);
  });

  test.each([0, 1, 100])("of %i bytes uses no more memory than it needs", async (total) => {
    const read = await pieces(connection(total), total);
    expect(lengths(read)).toEqual(total === 0 ? [] : [total]);
    for (const piece of read) expect(piece.buffer.byteLength).toBeLessThanOrEqual(total);
  });

  test("that arrives in small chunks uses no more memory than they do", async () => {
    for (const piece of await pieces(connection(100, 10), null)) expect(piece.buffer.byteLength).toBe(10);
  });

  test("from a script keeps its chunks, and its error", async () => {
    const made = [new Uint8Array(3), new Uint8Array(EDGE_LIMITS.bodyReadBytes + 1)];
    const stream = new ReadableStream<Uint8Array>({
      pull(controller) {
        const piece = made.shift();
        if (piece === undefined) controller.error(new Error("broke off"));
        else controller.enqueue(piece);
      },
    });
    const body = bodyOf(stream, null);
    if (body.kind !== "stream") throw new Error("no stream");
    const source = body.open();
    expect((await source.read())?.byteLength).toBe(3);
    expect((await source.read())?.byteLength).toBe(EDGE_LIMITS.bodyReadBytes + 1);
    await expect(source.read()).rejects.toThrow("broke off");
  });
});

describe("a request that is cached by its content", () => {
  const content = new TextEncoder().encode("{ products }");
  const context = { v: 1, content: { method: "POST", digest: "ab", length: content.byteLength } } as RequestContext;
  const request = { method: "GET", headers: HeadersList.from([["content-type", "text/plain"]]), context, content };
  const sent = (init: RequestInit) => readTierRequest(new Request("http://node.internal/request", init));

  test("is a POST on its way, and a GET with content in the next tier", async () => {
    const init = toNodeInit(request);
    expect(init.method).toBe("POST");
    expect(await sent(init)).toEqual(request);
  });

  test("is refused if its content is not all there", async () => {
    await expect(sent({ ...toNodeInit(request), body: "{ prod" })).rejects.toThrow("another length");
  });
});
