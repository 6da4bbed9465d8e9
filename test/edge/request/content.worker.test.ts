// Which requests have content, and that all of it is forwarded.

import { expect, test } from "vitest";
import { type Millis, millis } from "../../../config/runtime/units.ts";
import { contentOf, type ReadContent, wholeContentOf } from "../../../edge/request/content.worker.ts";

const LONG: Millis = millis(60_000);

/** A request as the platform presents it: with a body even if the client sent none. */
function request(pieces: readonly (string | Error)[], contentLength?: string, ends: "ends" | "goes on" = "ends") {
  let cancelled: unknown;
  const body = new ReadableStream<Uint8Array>({
    start(controller) {
      for (const piece of pieces) {
        if (piece instanceof Error) return controller.error(piece);
        controller.enqueue(new TextEncoder().encode(piece));
      }
      if (ends === "ends") controller.close();
    },
    cancel: (reason) => {
      cancelled = reason;
    },
  });
  const headers = new Headers(contentLength === undefined ? {} : { "content-length": contentLength });
  return { incoming: { body, headers } as unknown as Request, cancelled: () => cancelled };
}

test.each([
  ["no body at all", { body: null, headers: new Headers() } as unknown as Request],
  ["a length of 0", request([], "0").incoming],
  ["no chunks", request([]).incoming],
  ["empty pieces alone", request(["", ""]).incoming],
])("a request has no content with %s", async (_, incoming) => {
  expect(await contentOf(incoming, LONG)).toEqual({ kind: "none" });
});

test.each([
  ["in one piece", ["abc"]],
  ["in several", ["", "a", "", "bc"]],
])("content of unknown length comes whole %s", async (_, pieces) => {
  const content = await contentOf(request(pieces).incoming, LONG);
  expect(content.kind === "some" && (await new Response(content.body).text())).toBe("abc");
});

test("content of known length is not read", async () => {
  const { incoming } = request(["abc"], "3");
  expect(await contentOf(incoming, LONG)).toEqual({ kind: "some", body: incoming.body });
});

test("content that does not arrive in time is unknown, and may still arrive", async () => {
  const { incoming, cancelled } = request([], undefined, "goes on");
  const content = await contentOf(incoming, millis(0));
  if (content.kind !== "unknown") throw new Error(content.kind);
  await content.body.cancel("gone");
  expect(cancelled()).toBe("gone");
});

test("an error in the content reaches its reader", async () => {
  const content = await contentOf(request([new Error("reset")]).incoming, LONG);
  if (content.kind !== "some") throw new Error(content.kind);
  await expect(new Response(content.body).text()).rejects.toThrow("reset");
});

const textOf = (content: ReadContent): Promise<string> | string =>
  content.kind === "whole" ? new TextDecoder().decode(content.bytes) : new Response(content.body).text();

test.each<[string, Request, ReadContent["kind"]]>([
  ["of known length", request(["ab", "cd"], "4").incoming, "whole"],
  ["in pieces", request(["", "a", "bc", "", "d"]).incoming, "whole"],
  ["of one byte too much", request(["abcd", "e"]).incoming, "content-too-large"],
  ["whose length is too much", request(["abcde"], "5").incoming, "content-too-large"],
])("content %s is read up to the limit, and nothing is lost", async (_, incoming, kind) => {
  const content = await wholeContentOf(incoming, 4, LONG);
  expect(content.kind).toBe(kind);
  expect(await textOf(content)).toBe(kind === "whole" ? "abcd" : "abcde");
});

test("a request without content has an empty one", async () => {
  for (const incoming of [request([]).incoming, request([], "0").incoming])
    expect(await wholeContentOf(incoming, 4, LONG)).toEqual({ kind: "whole", bytes: new Uint8Array() });
});

test("content that is too slow goes on as it arrives", async () => {
  const late = Promise.withResolvers<void>();
  const pieces = ["ab", "cd"];
  const body = new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        if (pieces.length === 1) await late.promise;
        const piece = pieces.shift();
        if (piece === undefined) controller.close();
        else controller.enqueue(new TextEncoder().encode(piece));
      },
    },
    { highWaterMark: 0 },
  );
  const content = await wholeContentOf({ body, headers: new Headers() } as unknown as Request, 100, millis(5));
  expect(content.kind).toBe("content-too-slow");
  late.resolve();
  expect(await textOf(content)).toBe("abcd");
});

test("content that breaks off fails at its reader", async () => {
  const content = await wholeContentOf(request(["ab", new Error("reset")]).incoming, 100, LONG);
  expect(content.kind).toBe("content-too-slow");
  await expect(textOf(content)).rejects.toThrow("reset");
});
