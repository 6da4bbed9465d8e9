// A binding behind a distance, with a timer that only records.

import { expect, test } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { distant, type Wait } from "../../../edge/local/distant.worker.ts";

function way(respond: () => Response) {
  const steps: string[] = [];
  const wait: Wait = async (time, signal) => {
    signal?.throwIfAborted();
    steps.push(`${time} ms`);
  };
  const fetch = async (): Promise<Response> => {
    steps.push("arrives");
    return respond();
  };
  return { steps, node: distant({ fetch }, millis(111.4), wait) };
}

test("a call takes half a round trip, and its response the other half", async () => {
  const { steps, node } = way(() => new Response("here"));
  expect(await (await node.fetch("http://node/")).text()).toBe("here");
  expect(steps).toEqual(["55 ms", "arrives", "56 ms"]);
});

test("a failure takes as long as a response", async () => {
  const { steps, node } = way(() => {
    throw new Error("refused");
  });
  await expect(node.fetch("http://node/")).rejects.toThrow("refused");
  expect(steps).toEqual(["55 ms", "arrives", "56 ms"]);
});

test("a call that is cancelled on its way never arrives", async () => {
  const { steps, node } = way(() => new Response("here"));
  await expect(node.fetch("http://node/", { signal: AbortSignal.abort() })).rejects.toThrow();
  expect(steps).toEqual([]);
});

test("the body of a response that nobody waits for any more is cancelled", async () => {
  const caller = new AbortController();
  const cancelled = Promise.withResolvers<string>();
  const { node } = way(() => {
    caller.abort();
    return new Response(new ReadableStream({ cancel: () => cancelled.resolve("cancelled") }));
  });
  await expect(node.fetch("http://node/", { signal: caller.signal })).rejects.toThrow();
  expect(await cancelled.promise).toBe("cancelled");
});
