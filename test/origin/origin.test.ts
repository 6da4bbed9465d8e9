// The origin client with a simulated clock: slots, timeouts, retries, the breaker, and clients that disconnect.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { epochMillis } from "../../config/runtime/units.ts";
import {
  FAILURES,
  failureOfStatus,
  ORIGIN_HEADER_BYTES,
  type OriginError,
  originFailure,
} from "../../origin/failure.ts";
import { isRepeatable, ORIGIN_RETRIES_IN_STORE, RetryBudget } from "../../origin/origin.ts";
import { get, lost, setUp, start } from "./one-origin.ts";
import { originResponse } from "./world.ts";

describe("a request to an origin", () => {
  test("is not sent if its client gives up while it waits for a slot", async () => {
    const { world, client } = setUp({ maxConcurrent: 1 });
    await start(world, client);
    const post = { ...get("/order"), method: "POST", until: epochMillis(world.now + 2_000) };
    const waiting = await start(world, client, post);
    await world.advance(2_000);
    await world.respond(0, originResponse(200, null).reply);
    expect(waiting.outcome).toMatchObject({ kind: "failure", status: 503 });
    expect(world.received).toHaveLength(1);
    expect(client.state.running).toBe(0);
  });

  test("returns status, headers, body and the times of the exchange", async () => {
    const { world, client } = setUp();
    const started = await start(world, client);
    world.now += 70;
    await world.respond(0, originResponse(200, "hello", [["etag", '"1"']]).reply);
    expect(started.outcome).toMatchObject({
      kind: "response",
      status: 200,
      headers: [["etag", '"1"']],
      body: { text: "hello" },
      requestAt: 1_000_000,
      responseAt: 1_000_070,
      retried: false,
    });
    expect(world.timers).toBe(0);
  });

  test("holds its slot until the body has ended, or has failed", async () => {
    const { world, client } = setUp({ maxConcurrent: 1 });
    await start(world, client);
    const first = originResponse(200);
    world.at(0).respond(first.reply);
    await start(world, client);
    expect(world.received).toHaveLength(1);
    first.end();
    await world.settle();
    expect(world.received).toHaveLength(2);
    await start(world, client);
    const second = originResponse(200);
    await world.respond(1, second.reply);
    second.fail();
    await world.settle();
    expect(world.received).toHaveLength(3);
  });

  test("returns its slot while the body's reader pauses, and only once", async () => {
    const { world, client } = setUp({ maxConcurrent: 1 });
    await start(world, client);
    const first = originResponse(200);
    world.at(0).respond(first.reply);
    await start(world, client);
    await start(world, client);
    first.rest();
    await world.settle();
    expect(world.received).toHaveLength(2);
    first.end();
    await world.settle();
    expect(world.received).toHaveLength(2);
  });

  test.each([
    ["a response without a body", originResponse(304, null), {}],
    ["an event stream", originResponse(200, "data:", [["Content-Type", "text/event-stream; charset=utf-8"]]), {}],
    ["a response that passes through", originResponse(200), { holdSlot: "header" as const }],
  ])("%s gives the slot back at its header", async (_name, { reply }, options) => {
    const { world, client } = setUp({ maxConcurrent: 1 });
    await start(world, client, { ...get(), ...options });
    await world.respond(0, reply);
    expect(client.state.running).toBe(0);
  });

  test("is refused with 503 when the queue is full, and when a slot comes too late", async () => {
    const { world, client } = setUp({
      maxConcurrent: 1,
      maxQueued: 1,
      queueTimeoutSeconds: 10,
      headerTimeoutSeconds: 60,
    });
    await start(world, client);
    const waiting = await start(world, client);
    const refused = await start(world, client);
    expect(refused.outcome).toMatchObject({ error: "queue-full", status: 503, retryAfterSeconds: 1 });
    await world.advance(9_999);
    expect(waiting.outcome).toBeUndefined();
    await world.advance(1);
    expect(waiting.outcome).toMatchObject({
      error: "connection_limit_reached",
      status: 503,
      proxyError: "connection_limit_reached",
    });
    expect(world.received).toHaveLength(1);
  });

  test("is a 504 when the header does not arrive in time, and is then aborted", async () => {
    const { world, client } = setUp({ headerTimeoutSeconds: 30 });
    const started = await start(world, client);
    await world.advance(29_999);
    expect(started.outcome).toBeUndefined();
    await world.advance(1);
    expect(started.outcome).toMatchObject({ error: "http_response_timeout", status: 504 });
    expect(world.at(0).cancelled).toBe(true);
    expect(client.state.running).toBe(0);
  });

  test("does not time out while its upload is in progress: the time counts from the last byte", async () => {
    const { world, client } = setUp({ headerTimeoutSeconds: 30 });
    const started = await start(world, client, { ...get(), method: "POST", body: { text: "large" } });
    world.at(0).upload = { kind: "sent", movedAt: epochMillis(world.now + 20_000) };
    await world.advance(49_999);
    expect(started.outcome).toBeUndefined();
    await world.advance(1);
    expect(started.outcome).toMatchObject({ error: "http_response_timeout" });
  });

  test.each([
    [103, 502, "http_protocol_error"],
    [521, 502, "connection_refused"],
    [522, 504, "connection_timeout"],
  ])("that gets the status %d is a %d by %s, and its body is let go", async (got, status, error) => {
    const { world, client } = setUp();
    const started = await start(world, client);
    await world.respond(0, originResponse(got).reply);
    if (world.received[1]) world.at(1).respond(originResponse(got).reply);
    await world.settle();
    expect(started.outcome).toMatchObject({ kind: "failure", status, error });
    expect(world.received.every((received) => received.cancelled)).toBe(true);
    expect(client.state.running).toBe(0);
  });

  test("is refused if the headers of its response are larger than the limit", async () => {
    const { world, client } = setUp();
    const replyWithHeader = (size: number) => originResponse(200, "ok", [["x", "a".repeat(size - 5)]]).reply;
    const fits = await start(world, client);
    world.at(0).respond(replyWithHeader(ORIGIN_HEADER_BYTES));
    const tooLarge = await start(world, client);
    await world.respond(1, replyWithHeader(ORIGIN_HEADER_BYTES + 1));
    expect(fits.outcome).toMatchObject({ kind: "response" });
    expect(tooLarge.outcome).toMatchObject({ error: "http_response_header_section_size" });
  });
});

describe("a lost connection", () => {
  test("is retried once for a GET, with the same headers, even if they could be read only once", async () => {
    const { world, client } = setUp();
    const once = [["accept", "text/html"]] as const;
    const started = await start(world, client, { ...get(), headers: once.values() });
    await world.respond(0, lost);
    expect([...world.at(1).request.headers]).toEqual([["accept", "text/html"]]);
    world.now += 5;
    await world.respond(1, originResponse(200).reply);
    expect(started.outcome).toMatchObject({ kind: "response", retried: true, requestAt: 1_000_000 });
  });

  test("is retried only once, within the time of the first attempt", async () => {
    const { world, client } = setUp({ headerTimeoutSeconds: 30 });
    const started = await start(world, client);
    await world.advance(20_000);
    world.at(0).respond(lost);
    await world.advance(9_999);
    expect(started.outcome).toBeUndefined();
    await world.advance(1);
    expect(started.outcome).toMatchObject({ error: "http_response_timeout" });
    expect(world.received).toHaveLength(2);
  });

  test("is retried for content that only reads, with the same content", async () => {
    const { world, client } = setUp();
    const content = { method: "POST", bytes: new Uint8Array(3) };
    const started = await start(world, client, { ...get("/search"), content });
    await world.respond(0, lost);
    await world.respond(1, originResponse(200, null).reply);
    expect(started.outcome).toMatchObject({ kind: "response", retried: true });
    expect(world.received.map(({ request }) => request.content)).toEqual([content, content]);
  });

  test.each(["POST", "PUT", "DELETE"])("is not retried for a %s", async (method) => {
    const { world, client } = setUp();
    const started = await start(world, client, { ...get(), method });
    await world.respond(0, lost);
    expect(started.outcome).toMatchObject({ error: "connection_terminated", status: 502 });
    expect(world.received).toHaveLength(1);
  });

  test("is not retried without a budget", async () => {
    const { world, client } = setUp({ retryBudget: 0 });
    await start(world, client);
    await world.respond(0, lost);
    expect(world.received).toHaveLength(1);
  });
});

describe("the breaker of an origin", () => {
  test.each([
    { after: 1_999, breaker: "closed" },
    { after: 2_000, breaker: "open" },
  ])("is $breaker if the origin closes the connections of fills after $after ms", async ({ after, breaker }) => {
    const { world, client } = setUp({ breakerFailures: 2, retryBudget: 0 });
    for (const index of [0, 1, 2, 3]) await start(world, client, { ...get(`/part-${index}`), isStranger: true });
    await world.advance(after);
    for (const index of [0, 1, 2, 3]) world.at(index).respond(lost);
    await world.settle();
    await start(world, client);
    expect(world.received).toHaveLength(breaker === "open" ? 4 : 5);
  });

  test("refuses requests, with the time to wait, lets one probe through, and closes when it succeeds", async () => {
    const { world, client } = setUp({ breakerFailures: 2, breakerOpenSeconds: 5, retryBudget: 0 });
    for (const index of [0, 1]) {
      await start(world, client, get(`/part-${index}`));
      await world.respond(index, lost);
    }
    await world.advance(500);
    expect((await start(world, client)).outcome).toMatchObject({
      error: "breaker-open",
      status: 503,
      proxyError: "destination_unavailable",
      retryAfterSeconds: 5,
    });
    await world.advance(4_500);
    await start(world, client);
    expect((await start(world, client)).outcome).toMatchObject({ error: "breaker-open" });
    expect(world.received).toHaveLength(3);
    await world.respond(2, originResponse(200, null).reply);
    await start(world, client);
    expect(world.received).toHaveLength(4);
    expect((["opened", "half-open", "closed"] as const).map((what) => world.counts.get(`breaker-${what}`))).toEqual([
      1, 1, 1,
    ]);
  });

  test("refuses all waiting requests at once when it opens", async () => {
    const { world, client } = setUp({ maxConcurrent: 1, breakerFailures: 1, retryBudget: 0 });
    await start(world, client);
    const waiting = await Promise.all([1, 2, 3].map(() => start(world, client)));
    await world.respond(0, lost);
    expect(waiting.map(({ outcome }) => outcome?.kind === "failure" && outcome.error)).toEqual(
      Array(3).fill("breaker-open"),
    );
    expect(client.state).toMatchObject({ running: 0, waiting: 0 });
  });

  test.each([502, 503, 504])(
    "stays closed while the origin returns %i, and other origins come first",
    async (status) => {
      const { world, client } = setUp({ breakerFailures: 2 });
      for (const [index, said] of [500, 500, status, status, status, 200].entries()) {
        const started = await start(world, client, get(`/part-${index}`));
        await world.respond(index, originResponse(said, null).reply);
        expect(started.outcome).toMatchObject({ kind: "response", status: said });
        expect([client.state.breaker, client.readiness()]).toEqual(["closed", index < 3 ? "ready" : "resting"]);
      }
      expect(client.isResponding()).toBe(true);
    },
  );

  test("opens when an origin that sent error pages stops responding, and closes when it sends them again", async () => {
    const { world, client } = setUp({ breakerFailures: 2, breakerOpenSeconds: 5, retryBudget: 0 });
    const down = originResponse(503, null).reply;
    const states: [string, boolean][] = [];
    for (const [index, reply] of [down, down, lost, lost, down].entries()) {
      await world.advance(5_000);
      await start(world, client, get(`/part-${index}`));
      await world.respond(index, reply);
      states.push([client.state.breaker, client.isResponding()]);
    }
    expect(states.slice(1)).toEqual([
      ["closed", true],
      ["closed", false],
      ["open", false],
      ["closed", true],
    ]);
  });

  test("lets an origin stay first whose status is not among its failoverStatuses", async () => {
    const { world, client } = setUp({ breakerFailures: 1, failoverStatuses: [502] });
    await start(world, client);
    await world.respond(0, originResponse(503, null).reply);
    expect(client.readiness()).toBe("ready");
  });

  test.each([
    ["returns 503", originResponse(503, null).reply],
    ["loses its connections", lost],
    ["returns nonsense", originResponse(103, null).reply],
  ])("stays closed where one page %s, under however many names", async (_what, reply) => {
    const { world, client } = setUp({ retryBudget: 0 });
    for (let index = 0; index < 60; index += 1) {
      await start(world, client, get(`/broken/${index}?again=${index}`));
      await world.respond(index, reply);
    }
    await start(world, client, get("/sound"));
    expect(world.at(60).request.path).toBe("/sound");
  });

  test("stays closed if a single page never responds", async () => {
    const { world, client } = setUp({ headerTimeoutSeconds: 1 });
    for (let index = 0; index < 60; index += 1) {
      await start(world, client, get(`/silent?again=${index}`));
      await world.advance(1_000);
    }
    await start(world, client, get("/sound"));
    expect(world.at(60).request.path).toBe("/sound");
  });

  test.each([
    ["breaks off", { kind: "broken" }, "cancelled"],
    ["is too slow", { kind: "too-slow" }, "upload-below-rate"],
    ["has not ended", { kind: "moving", movedAt: epochMillis(1_000_000) }, "connection_terminated"],
  ] as const)("does not count a client whose upload %s", async (_what, upload, error) => {
    const { world, client } = setUp({ breakerFailures: 1 });
    const started = await start(world, client, { ...get(), method: "POST", body: { text: "half" } });
    world.at(0).upload = upload;
    await world.respond(0, lost);
    expect(started.outcome).toMatchObject({ error });
    expect(client.state.breaker).toBe("closed");
  });
});

describe("a client that cancels", () => {
  test("before it began is not sent to the origin", async () => {
    const { world, client } = setUp();
    const started = await start(world, client, { ...get(), signal: AbortSignal.abort() });
    expect(started.outcome).toMatchObject({ error: "cancelled" });
    expect(world.received).toHaveLength(0);
  });

  test("while it waits leaves the queue to the others", async () => {
    const { world, client } = setUp({ maxConcurrent: 1 });
    await start(world, client);
    const controller = new AbortController();
    const gone = await start(world, client, { ...get("/gone"), signal: controller.signal });
    await start(world, client, get("/next"));
    controller.abort();
    await world.settle();
    expect(gone.outcome).toMatchObject({ error: "cancelled" });
    await world.respond(0, originResponse(200, null).reply);
    expect(world.at(1).request.path).toBe("/next");
  });

  test("exactly at its deadline in the queue gets one outcome", async () => {
    const { world, client } = setUp({ maxConcurrent: 1, queueTimeoutSeconds: 10 });
    await start(world, client);
    const controller = new AbortController();
    const gone = await start(world, client, { ...get(), signal: controller.signal });
    world.now += 10_000;
    controller.abort();
    await world.settle();
    expect(gone.outcome).toMatchObject({ kind: "failure" });
    expect(client.state.waiting).toBe(0);
  });

  test("a request that bypasses the cache aborts it, frees the slot and does not count against the origin", async () => {
    const { world, client } = setUp({ breakerFailures: 1 });
    const controller = new AbortController();
    const gone = await start(world, client, { ...get(), holdSlot: "header", signal: controller.signal });
    controller.abort();
    await world.settle();
    expect(gone.outcome).toMatchObject({ error: "cancelled" });
    expect(world.at(0).cancelled).toBe(true);
    expect(client.state).toMatchObject({ running: 0, waiting: 0, breaker: "closed" });
  });

  test.each([
    [
      "the origin responds",
      (world) => {
        const { reply, end } = originResponse(200);
        world.at(0).respond({ ...reply, body: { ...reply.body, cancel: end } });
      },
      { status: 200 },
    ],
    ["it is 25 seconds old", (world) => world.advance(1), { error: "cancelled" }],
  ])("a fetch leaves that fetch its slot until %s", async (_, end, outcome) => {
    const { world, client } = setUp({ breakerFailures: 1 });
    const controller = new AbortController();
    const gone = await start(world, client, { ...get(), signal: controller.signal });
    controller.abort();
    await world.settle();
    await world.advance(24_999);
    expect([world.at(0).cancelled, client.state.running]).toEqual([false, 1]);
    await end(world);
    await world.settle();
    expect(gone.outcome).toMatchObject(outcome);
    expect(world.at(0).cancelled).toBe(true);
    expect(client.state).toMatchObject({ running: 0, waiting: 0, breaker: "closed" });
  });

  test("while the body is read aborts it, and after its end changes nothing", async () => {
    const { world, client } = setUp();
    const [early, late] = [new AbortController(), new AbortController()];
    await start(world, client, { ...get(), signal: early.signal });
    await start(world, client, { ...get(), signal: late.signal });
    const bodies = [originResponse(200), originResponse(200)];
    for (const [index, { reply }] of bodies.entries()) world.at(index).respond(reply);
    bodies[1]?.end();
    await world.settle();
    early.abort();
    late.abort();
    await world.settle();
    expect(world.received.map((received) => received.cancelled)).toEqual([true, false]);
  });
});

test("for any behaviour of origins and clients, every request gets one outcome and every slot and timer is released", async () => {
  const step = fc.oneof(
    fc.record({ kind: fc.constant("start" as const), method: fc.constantFrom("GET", "POST"), hold: fc.boolean() }),
    fc.record({
      kind: fc.constant("answer" as const),
      pick: fc.nat(),
      status: fc.constantFrom(200, 304, 500, 503, 103),
    }),
    fc.record({ kind: fc.constant("lose" as const), pick: fc.nat() }),
    fc.record({ kind: fc.constant("end" as const), pick: fc.nat() }),
    fc.record({ kind: fc.constant("abort" as const), pick: fc.nat() }),
    fc.record({ kind: fc.constant("advance" as const), by: fc.nat(20_000) }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), async (steps) => {
      const { world, client } = setUp({ maxConcurrent: 2, maxQueued: 3, breakerFailures: 3, queueTimeoutSeconds: 10 });
      const started: { outcome?: unknown }[] = [];
      const controllers: AbortController[] = [];
      const bodies: { end: () => void }[] = [];
      for (const action of steps) {
        if (action.kind === "start") {
          const controller = new AbortController();
          controllers.push(controller);
          const holdSlot = action.hold ? ("body" as const) : ("header" as const);
          started.push(
            await start(world, client, { ...get(), method: action.method, signal: controller.signal, holdSlot }),
          );
        } else if (action.kind === "answer") {
          const reply = originResponse(action.status, action.status === 304 ? null : "ok");
          bodies.push(reply);
          world.received[action.pick % Math.max(1, world.received.length)]?.respond(reply.reply);
        } else if (action.kind === "lose") {
          world.received[action.pick % Math.max(1, world.received.length)]?.respond(lost);
        } else if (action.kind === "end") bodies[action.pick % Math.max(1, bodies.length)]?.end();
        else if (action.kind === "abort") controllers[action.pick % Math.max(1, controllers.length)]?.abort();
        else await world.advance(action.by);
        await world.settle();
        expect(client.state.running).toBeLessThanOrEqual(2);
        expect(client.state.waiting).toBeLessThanOrEqual(3);
      }
      await world.advance(200_000);
      for (const { end } of bodies) end();
      await world.settle();
      for (const { outcome } of started) expect(outcome).toBeDefined();
      expect(client.state).toMatchObject({ running: 0, waiting: 0 });
      expect(world.timers).toBe(0);
    }),
    { numRuns: 200 },
  );
});

test.each([
  ["GET", "no-body", "connection_terminated", true],
  ["HEAD", "no-body", "connection_refused", true],
  ["GET", "body", "connection_terminated", false],
  ["POST", "no-body", "connection_terminated", false],
  ["PUT", "body", "connection_terminated", false],
  ["DELETE", "no-body", "connection_refused", false],
  ["GET", "no-body", "http_response_timeout", false],
  ["GET", "no-body", "connection_timeout", false],
  ["GET", "no-body", "http_protocol_error", false],
  ["GET", "no-body", "breaker-open", false],
  ["GET", "no-body", "queue-full", false],
  ["GET", "no-body", "cancelled", false],
] as const)("a %s with %s that failed by %s may be repeated: %s", (method, body, error, expected) => {
  expect(isRepeatable(method, body, error)).toBe(expected);
});

test("retries never exceed the saved budget and the share of requests together", async () => {
  await fc.assert(
    fc.property(fc.constantFrom(0, 0.1, 0.2, 0.5, 1), fc.array(fc.boolean(), { maxLength: 500 }), (share, failures) => {
      const budget = new RetryBudget(share);
      let retries = 0;
      for (const [index, failed] of failures.entries()) {
        budget.earn();
        if (failed && budget.spend() === "retry") retries += 1;
        const store = share === 0 ? 0 : ORIGIN_RETRIES_IN_STORE;
        expect(retries).toBeLessThanOrEqual(store + share * (index + 1) + 0.5);
      }
    }),
  );
});

test("if every request fails, a share of 0.1 allows one retry in ten requests once the saved budget is used up", () => {
  const budget = new RetryBudget(0.1);
  for (let index = 0; index < ORIGIN_RETRIES_IN_STORE; index += 1) expect(budget.spend()).toBe("retry");
  const results = Array.from({ length: 20 }, () => {
    budget.earn();
    return budget.spend();
  });
  expect(results.filter((result) => result === "retry")).toHaveLength(2);
});

test.each([
  [100, "http_protocol_error"],
  [103, "http_protocol_error"],
  [101, undefined],
  [200, undefined],
  [503, undefined],
  [521, "connection_refused"],
  [522, "connection_timeout"],
  [524, "http_response_timeout"],
  [530, "dns_error"],
  [599, undefined],
  [600, "http_protocol_error"],
  [999, "http_protocol_error"],
] as const)("status %d stands for the failure %s", (status, expected) => {
  expect(failureOfStatus(status)).toBe(expected);
});

test("every failure has the status that its RFC 9209 type goes with", () => {
  for (const error of Object.keys(FAILURES) as OriginError[]) {
    const failure = originFailure(error);
    if (failure.proxyError.endsWith("_timeout")) expect(failure.status).toBe(504);
    else if (failure.proxyError === "http_request_error") expect(failure.status).toBe(408);
    else if (error === "breaker-open" || failure.proxyError === "connection_limit_reached") {
      expect(failure.status).toBe(503);
    } else expect(failure.status).toBe(502);
    expect(failure.retryAfterSeconds).toBeUndefined();
  }
});
