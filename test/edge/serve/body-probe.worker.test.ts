// The probe of broken bodies, over links that behave as workerd's do not. test/platform/doctor.test.ts runs it in workerd.

import { expect, test } from "vitest";
import type { Node } from "../../../config/rpc/ports.worker.ts";
import type { After } from "../../../config/runtime/time/timers.ts";
import { probeBodies, respondWithBody } from "../../../edge/serve/body-probe.worker.ts";

const atOnce: After = (_delay, act) => {
  queueMicrotask(act);
  return () => undefined;
};
const responding = (text: string, status: number): Node => ({ fetch: async () => new Response(text, { status }) });

/** A probe's object in release 0.24.0. */
const OLDER: Node = {
  async fetch(input, init) {
    const request = new Request(input, init);
    const reason = await request.json().then(() => `a probe has no path ${new URL(request.url).pathname}`, String);
    return new Response(reason, { status: 502 });
  },
};

const objectBefore = (neighbour: Node, after = atOnce): Node => ({
  fetch: (input, init) =>
    respondWithBody(new Request(input, init), neighbour, after)?.catch(
      (error) => new Response(error.message, { status: 502 }),
    ) ?? OLDER.fetch(input, init),
});
const OBJECT = objectBefore(OLDER);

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

test.each([
  ["its object", OLDER],
  ["that object's neighbour", objectBefore(OLDER)],
])("there is no such probe if %s runs an older release", async (_, object) => {
  expect(await probeBodies(object, new AbortController().signal)).toBeUndefined();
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
  await expect(probeBodies(objectBefore(objectBefore(OLDER, timingOut)), timeout.signal)).rejects.toThrow("time is up");
});
