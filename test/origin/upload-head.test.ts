// Uploads before they get a slot: an upload whose body has not begun to arrive must not block other requests.

import { expect, test } from "vitest";
import { LIMITS } from "../../config/limits.ts";
import { originSchema } from "../../config/schema/origin-schema.ts";
import { UPLOAD_HEADS, UPLOAD_HEADS_OF_CLIENT } from "../../origin/admission/beginnings.ts";
import { gatherUpload } from "../../origin/body/upload.worker.ts";
import { OriginClient } from "../../origin/origin.ts";
import type { OriginOutcome, OriginRequest } from "../../origin/ports.ts";
import { type FakeBody, originResponse, World } from "./world.ts";

const body = { text: "slow" };
const upload = (path: string): OriginRequest<FakeBody> => ({ method: "POST", path, headers: [], body });

function setUp() {
  const world = new World();
  const client = new OriginClient<FakeBody>("shop", originSchema.parse({ url: "http://shop.example" }), world.ports);
  const outcomes: OriginOutcome<never>[] = [];
  const start = (request: OriginRequest<FakeBody>) => {
    void client.request(request).then((outcome) => outcomes.push(outcome));
  };
  return { world, client, outcomes, start };
}

test("slow uploads take no slot, and another request is sent at once", async () => {
  const { world, client, outcomes, start } = setUp();
  world.gather = () => new Promise(() => undefined);
  for (let index = 0; index < 16; index += 1) start(upload(`/${index}`));
  start({ method: "GET", path: "/clean", headers: [] });
  await world.settle();
  expect(world.received.map(({ request }) => request.path)).toEqual(["/clean"]);
  world.at(0).respond(originResponse(200, null).reply);
  await world.advance(LIMITS.uploadHeadMillis);
  const slow = outcomes.filter(({ kind }) => kind === "failure");
  expect(slow).toHaveLength(16);
  expect(slow[0]).toMatchObject({ status: 408, error: "upload-too-slow", proxyError: "http_request_error" });
  expect([world.givenUp, client.state.running, client.state.breaker, world.timers]).toEqual([16, 0, "closed", 0]);
});

test("an upload that fails at its beginning is the client's fault, and the origin is not contacted", async () => {
  const { world, outcomes, start } = setUp();
  world.gather = async () => undefined;
  start(upload("/"));
  await world.settle();
  expect(outcomes).toMatchObject([{ status: 408, error: "upload-broken" }]);
  expect(world.received).toHaveLength(0);
});

test("a limited number of uploads begins at once, and another may follow when one has begun", async () => {
  const { world, outcomes, start } = setUp();
  const begins: (() => void)[] = [];
  world.gather = (whole) => new Promise((resolve) => begins.push(() => resolve(whole)));
  for (let index = 0; index <= UPLOAD_HEADS; index += 1) start(upload(`/${index}`));
  await world.settle();
  expect(outcomes).toMatchObject([{ status: 503, error: "uploads-full" }]);
  begins[0]?.();
  await world.settle();
  start(upload("/next"));
  await world.settle();
  expect([outcomes.length, world.received.length, begins.length]).toEqual([1, 1, UPLOAD_HEADS + 1]);
});

test("slow uploads of one client leave room for other clients' uploads", async () => {
  const { world, outcomes, start } = setUp();
  world.gather = (whole) => (whole === body ? new Promise(() => undefined) : Promise.resolve(whole));
  const crowd = { ...upload("/drip"), client: "203.0.113.1" };
  for (let index = 0; index < 4 * UPLOAD_HEADS; index += 1) start(crowd);
  await world.settle();
  expect(outcomes).toHaveLength(4 * UPLOAD_HEADS - UPLOAD_HEADS_OF_CLIENT);
  expect(outcomes[0]).toMatchObject({ status: 503, error: "uploads-full", retryAfterSeconds: 1 });
  start({ ...upload("/other"), body: { text: "fast" }, client: "203.0.113.2" });
  await world.settle();
  expect(world.received.map(({ request }) => request.path)).toEqual(["/other"]);
  await world.advance(LIMITS.uploadHeadMillis);
  start({ ...crowd, path: "/again", body: { text: "fast" } });
  await world.settle();
  expect(world.at(1).request.path).toBe("/again");
});

test("the gathered beginning is forwarded as one chunk, followed by the rest", async () => {
  let left = LIMITS.uploadHeadBytes / 1024 + 2;
  const source = new ReadableStream<Uint8Array>({
    pull(controller) {
      if (left === 0) return controller.close();
      left -= 1;
      controller.enqueue(new Uint8Array(1024).fill(left));
    },
  });
  const whole = await gatherUpload(source).body;
  const sizes: number[] = [];
  for await (const piece of whole ?? []) sizes.push(piece.byteLength);
  expect(sizes).toEqual([LIMITS.uploadHeadBytes, 1024, 1024]);
});

test("an upload whose source fails while it is gathered has no body", async () => {
  const source = new ReadableStream<Uint8Array>({ pull: (controller) => controller.error(new Error("gone")) });
  expect(await gatherUpload(source).body).toBeUndefined();
});

test("an upload that ends before its announced length has no body", async () => {
  const gathered = (contentLength) => gatherUpload(new Response("abc").body, contentLength).body;
  expect(await gathered("4")).toBeUndefined();
  expect(await new Response(await gathered("3")).text()).toBe("abc");
});
