// The probe of broken bodies, over links that behave as workerd's do not. test/platform/doctor.test.ts runs it in workerd.

import { expect, test } from "vitest";
import type { Node } from "../../../config/rpc/ports.worker.ts";
import type { After } from "../../../config/runtime/time/timers.ts";
import { probeBodies, respondWithBody } from "../../../edge/tools/body-probe.worker.ts";

const atOnce: After = (_delay, act) => {
  queueMicrotask(act);
  return () => undefined;
};
const responding = (text: string, status: number): Node => ({ fetch: async () => new Response(text, { status }) });

const OTHER = responding("a probe has no such path", 502);

const objectBefore = (neighbour: Node, after = atOnce): Node => ({
  fetch: (input, init) =>
    respondWithBody(new Request(input, init), neighbour, after)?.catch(
      (error) => new Response(error.message, { status: 502 }),
    ) ?? OTHER.fetch(input, init),
});
const OBJECT = objectBefore(OTHER);

/** A link that ends a failed body properly. */
const hidingFailures = (node: Node): Node => ({
  async fetch(input, init) {
    const response = await node.fetch(input, init);
    const { readable, writable } = new TransformStream();
    void response.body?.pipeTo(writable, { preventAbort: true }).catch(() => writable.close());
    return new Response(readable, response);
  },
});

test.each([
  ["every link passes a failure on", objectBefore(OBJECT), { made: "broke-off", forwarded: "broke-off" }],
  ["the link to the edge hides it", hidingFailures(objectBefore(OBJECT)), { made: "ended", forwarded: "ended" }],
  [
    "the link between objects hides it",
    objectBefore(hidingFailures(OBJECT)),
    { made: "broke-off", forwarded: "ended" },
  ],
])("the probe reports how the bodies end if %s", async (_, object, expected) => {
  expect(await probeBodies(object, new AbortController().signal)).toEqual(expected);
});

test("an error instead of a body is no result", async () => {
  await expect(probeBodies(responding("overloaded", 503), new AbortController().signal)).rejects.toThrow("status 503");
});

test("a body that the probe's own timeout breaks off is no result", async () => {
  const timeout = new AbortController();
  const timingOut: After = () => {
    timeout.abort(new Error("the time is up"));
    return () => undefined;
  };
  await expect(probeBodies(objectBefore(objectBefore(OTHER, timingOut)), timeout.signal)).rejects.toThrow("time is up");
});
