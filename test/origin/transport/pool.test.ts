// Which connection a shard's request gets, and what happens if a fetcher fails.

import { describe, expect, test } from "vitest";
import { OWN_CONNECTIONS, Pool } from "../../../origin/transport/pool.ts";
import { World } from "../world.ts";

const OWN = 0;

/** A pool whose calls end when the test says so. Fetchers start at once, unless `start` says otherwise. */
class Shard {
  readonly world = new World();
  readonly calls = [];
  readonly starts = [];
  failures = 0;
  start = (_fetcher) => true;
  readonly pool = new Pool({
    now: this.world.ports.now,
    start: async (fetcher) => {
      this.starts.push(fetcher);
      return this.start(fetcher);
    },
    countFailure: () => void this.failures++,
  });

  /** A shard whose own connections are all taken. */
  static async busy() {
    const shard = new Shard();
    await shard.send(OWN_CONNECTIONS, { name: "slow" });
    return shard;
  }

  /** Sends `count` requests, and returns the promises of their results or errors. */
  async send(count, { name = "read", site, signal } = {}) {
    const call = (sender) => new Promise((resolve, reject) => this.calls.push({ name, sender, resolve, reject }));
    const ways = { own: () => call(OWN), through: name === "write" ? undefined : call, site, signal };
    const results = Array.from({ length: count }, () => this.pool.send(ways).catch(({ message }) => message));
    await this.world.settle();
    return results;
  }

  /** Ends a call with `result`. Without one, the call's fetcher has failed. */
  end(index, result) {
    this.calls.at(index).resolve(result);
    return this.world.settle();
  }

  sendersOf(wanted) {
    return this.calls.filter(({ name }) => name === wanted).map(({ sender }) => sender);
  }
}

test("three reads start no fetcher, and each six further ones start one", async () => {
  const shard = new Shard();
  await shard.send(3);
  expect(shard.starts).toEqual([]);
  await shard.send(13);
  expect(shard.sendersOf("read").join("")).toBe("0001111112222223");
});

test("a write waits for one of the shard's own connections, and gets it before an earlier read", async () => {
  const shard = await Shard.busy();
  shard.start = () => new Promise(() => undefined);
  await shard.send(1);
  await shard.send(1, { name: "write" });
  await shard.end(0, "page");
  expect([shard.sendersOf("write"), shard.sendersOf("read")]).toEqual([[OWN], []]);
});

test("a write passes no fetcher that is free", async () => {
  const shard = await Shard.busy();
  await shard.send(1);
  await shard.send(1, { name: "write" });
  expect([shard.sendersOf("write"), shard.sendersOf("read")]).toEqual([[], [1]]);
});

test("one more connection takes a write of a site that sends no other, before the writes that wait", async () => {
  const shard = new Shard();
  await shard.send(5, { name: "write", site: "slow" });
  expect(shard.calls).toHaveLength(OWN_CONNECTIONS);
  const results = await shard.send(2, { name: "write", site: "shop" });
  await shard.send(1, { name: "write", site: "blog" });
  expect(shard.calls).toHaveLength(OWN_CONNECTIONS + 1);
  await shard.end(-1, "first");
  await shard.end(-1, "second");
  expect([await Promise.all(results), shard.calls.length]).toEqual([["first", "second"], OWN_CONNECTIONS + 3]);
});

test("two fetchers start at a time, and a read takes the first connection that becomes free meanwhile", async () => {
  const shard = await Shard.busy();
  shard.start = () => new Promise(() => undefined);
  await shard.send(30);
  await shard.end(0, "page");
  expect([shard.starts, shard.sendersOf("read")]).toEqual([[1, 2], [OWN]]);
});

test.each([
  [9_000, [1]],
  [9_001, [1, 1]],
])("a fetcher that was warmed up %i ms before a read has the starts %j", async (idle, starts) => {
  const shard = await Shard.busy();
  shard.pool.warmUp();
  await shard.world.settle();
  await shard.world.advance(idle);
  await shard.send(1);
  expect([shard.starts, shard.sendersOf("read")]).toEqual([starts, [1]]);
});

test.each([
  ["the shard's own connection", 0],
  ["a fetcher", OWN_CONNECTIONS],
])("an origin's failure on %s is not retried, and frees the connection", async (_name, index) => {
  const shard = new Shard();
  const results = await shard.send(OWN_CONNECTIONS + 6);
  shard.calls[index].reject(new Error("reset"));
  expect(await results[index]).toBe("reset");
  await shard.send(1, { name: "next" });
  expect(shard.sendersOf("next")).toEqual([shard.calls[index].sender]);
  expect([shard.sendersOf("read").length, shard.failures]).toEqual([results.length, 0]);
});

describe("a fetcher that fails", () => {
  test("passes its read to another, and a second one to the shard's own connections", async () => {
    const shard = await Shard.busy();
    const [result] = await shard.send(1);
    await shard.end(-1);
    await shard.end(-1);
    await shard.end(0, "slow page");
    await shard.end(-1, "page");
    expect([await result, shard.sendersOf("read"), shard.failures]).toEqual(["page", [1, 2, OWN], 2]);
  });

  test.each([
    [9_999, 2],
    [10_000, 1],
  ])("rests for ten seconds: after %i ms, a read goes to fetcher %i", async (later, fetcher) => {
    const shard = await Shard.busy();
    await shard.send(1);
    await shard.end(-1);
    await shard.world.advance(later);
    await shard.send(1, { name: "later" });
    expect(shard.sendersOf("later")).toEqual([fetcher]);
  });

  test("to start gets no read, and at most forty are tried", async () => {
    const shard = await Shard.busy();
    shard.start = () => false;
    await shard.send(1);
    for (let round = 0; round < 10; round += 1) await shard.world.settle();
    await shard.end(0, "slow page");
    expect([shard.starts.length, shard.failures, shard.sendersOf("read")]).toEqual([40, 40, [OWN]]);
  });
});

describe("a cancelled request", () => {
  test("is not sent", async () => {
    const shard = new Shard();
    const [result] = await shard.send(1, { signal: AbortSignal.abort() });
    expect([await result, shard.calls]).toEqual(["the request was cancelled", []]);
  });

  test("leaves the queue to the next one", async () => {
    const [shard, client] = [await Shard.busy(), new AbortController()];
    const [result] = await shard.send(1, { name: "write", signal: client.signal });
    await shard.send(1, { name: "write" });
    client.abort();
    await shard.end(0, "page");
    expect([await result, shard.sendersOf("write")]).toEqual(["the request was cancelled", [OWN]]);
  });

  test("says nothing against its fetcher, and goes to no other", async () => {
    const [shard, client] = [await Shard.busy(), new AbortController()];
    const [result] = await shard.send(1, { signal: client.signal });
    client.abort();
    await shard.end(-1);
    expect([await result, shard.sendersOf("read"), shard.failures]).toEqual(["the request was cancelled", [1], 0]);
  });
});

test("fetchers that end their rest wait until two others have started", async () => {
  const shard = await Shard.busy();
  shard.start = (fetcher) => fetcher > 2 && new Promise(() => undefined);
  await shard.send(30);
  expect(shard.starts).toEqual([1, 2, 3, 4]);
  await shard.world.advance(10_000);
  await shard.send(1);
  expect(shard.starts).toEqual([1, 2, 3, 4]);
});
