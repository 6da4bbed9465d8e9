// Checks of an origin that belongs to a site with several, with a simulated clock: when they are sent, and what follows
// from them.

import { describe, expect, test } from "vitest";
import { ORIGIN_LIMITS } from "../../../origin/limits.ts";
import type { OriginClient } from "../../../origin/origin.ts";
import { ALIVE_MILLIS } from "../../../origin/origin.ts";
import { get, lost, setUp, start } from "../one-origin.ts";
import { type FakeBody, originResponse, type World } from "../world.ts";

describe("a check of an origin", () => {
  const check = { headers: [] };
  const lostCheck = async (world: World, client: OriginClient<FakeBody>, index: number) => {
    const alive = client.isAlive(check);
    await world.settle();
    world.at(index).respond(lost);
    return alive;
  };

  test("is not needed for ten seconds after a response, and requests the check path afterwards", async () => {
    const { world, client } = setUp({ checkPath: "/health" });
    await start(world, client);
    await world.respond(0, originResponse(404, null).reply);
    await world.advance(ALIVE_MILLIS - 1);
    expect(await client.isAlive(check)).toBe(true);
    expect(world.received).toHaveLength(1);
    await world.advance(1);
    const alive = client.isAlive(check);
    await world.settle();
    expect(world.at(1).request).toMatchObject({ method: "GET", path: "/health" });
    world.at(1).respond(originResponse(200).reply);
    expect(await alive).toBe(true);
    expect([world.at(1).cancelled, client.state.running]).toEqual([true, 0]);
  });

  test("is needed again after a failure", async () => {
    const { world, client } = setUp({ retryBudget: 0 });
    await start(world, client);
    world.at(0).respond(originResponse(200, null).reply);
    await start(world, client);
    await world.respond(1, originResponse(503, null).reply);
    expect(await lostCheck(world, client, 2)).toBe(false);
  });

  test.each([
    [500, false],
    [503, false],
    [404, true],
    [302, true],
  ])("with status %i means that the origin works: %s", async (status, works) => {
    const { world, client } = setUp();
    const alive = client.isAlive(check);
    await world.settle();
    world.at(0).respond(originResponse(status, null).reply);
    expect([await alive, client.readiness()]).toEqual([works, works ? "ready" : "due"]);
  });

  test("fails after five seconds without a response", async () => {
    const { world, client } = setUp();
    const alive = client.isAlive(check);
    await world.advance(ORIGIN_LIMITS.checkMillis);
    expect(await alive).toBe(false);
    expect(world.at(0).cancelled).toBe(true);
  });

  test("that fails makes other origins come first until this one has responded", async () => {
    const { world, client } = setUp();
    expect([await lostCheck(world, client, 0), client.readiness()]).toEqual([false, "due"]);
    const again = client.isAlive(check);
    await world.settle();
    expect(client.readiness()).toBe("resting");
    world.at(1).respond(lost);
    expect([await again, client.readiness()]).toEqual([false, "due"]);
    await start(world, client);
    await world.respond(2, originResponse(200, null).reply);
    expect(client.readiness()).toBe("ready");
  });

  test("that fails is evidence against the whole origin, which no client's page can give", async () => {
    const { world, client } = setUp({ breakerFailures: 4, retryBudget: 0 });
    for (const index of [0, 1, 2]) {
      await start(world, client, get("/one-page"));
      await world.respond(index, lost);
    }
    expect(client.readiness()).toBe("ready");
    await lostCheck(world, client, 3);
    expect(client.readiness()).toBe("resting");
    await world.advance(5_000);
    expect(client.readiness()).toBe("due");
    const alive = client.isAlive(check);
    await world.settle();
    world.at(4).respond(originResponse(200, null).reply);
    expect([await alive, client.readiness()]).toEqual([true, "ready"]);
  });
});

test("an origin that responds to its checks with an error is not checked during its pause, but still gets requests", async () => {
  const { world, client } = setUp({ breakerFailures: 1 });
  const alive = client.isAlive();
  await world.settle();
  world.at(0).respond(originResponse(500, null).reply);
  expect([await alive, await client.isAlive(), world.received.length]).toEqual([false, false, 1]);
  await start(world, client, get("/admin"));
  expect(world.at(1).request.path).toBe("/admin");
});

test("an origin whose home page works gets no more uploads once everything else fails", async () => {
  const { world, client } = setUp({ breakerFailures: 5, retryBudget: 0 });
  let uploads = 0;
  for (const path of ["/cart", "/login", "/search", "/cart", "/login", "/search", "/cart"]) {
    const alive = client.isAlive({ headers: [] });
    await world.settle();
    world.received.at(-1)?.respond(originResponse(200, null).reply);
    if (!(await alive) || client.readiness() !== "ready") break;
    await start(world, client, { ...get(path), method: "POST" });
    world.received.at(-1)?.respond(originResponse(503, null).reply);
    await world.settle();
    uploads += 1;
  }
  expect([uploads, client.readiness()]).toEqual([5, "resting"]);
});

describe("an origin that does not respond, while another one could", () => {
  const request = { ...get("/slow"), check: { headers: [] } };
  const { checkMillis } = ORIGIN_LIMITS;

  test("is given up once a check gets no response either", async () => {
    const { world, client } = setUp({ headerTimeoutSeconds: 60 });
    const started = await start(world, client, request);
    await world.advance(checkMillis);
    expect(world.at(1).request).toMatchObject({ path: "/", isCheck: true });
    await world.advance(checkMillis - 1);
    expect(started.outcome).toBeUndefined();
    await world.advance(1);
    expect(started.outcome).toMatchObject({ error: "http_response_timeout" });
    expect([world.at(0).cancelled, client.state.running, world.timers]).toEqual([true, 0, 0]);
  });

  test("is waited for while it responds to checks, and its response is complete", async () => {
    const { world, client } = setUp({ headerTimeoutSeconds: 60 });
    const started = await start(world, client, request);
    await world.advance(checkMillis);
    await world.respond(1, originResponse(200, null).reply);
    await world.advance(ALIVE_MILLIS);
    await world.respond(2, originResponse(200, null).reply);
    const slow = originResponse(200);
    world.at(0).respond(slow.reply);
    await world.advance(60_000);
    expect(started.outcome).toMatchObject({ kind: "response", status: 200 });
    expect([world.received.length, world.at(0).cancelled]).toEqual([3, false]);
  });
});
