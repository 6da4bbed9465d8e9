// Requests of one edge isolate that wait for each other, in front of a real shard.

import { afterEach, describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import type { After } from "../../../config/runtime/time/timers.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { flightMemory } from "../../../edge/body/flight-memory.ts";
import { Cancellation } from "../../../edge/coalescing/in-flight.ts";
import { FOLLOWER_BYTES, LEFT_BY_FOLLOWERS_BYTES } from "../../../edge/crowds/crowds.ts";
import {
  ARRIVING_BODY_MILLIS,
  LEADERS_OF_OWN,
  LEADS_WITHOUT_CLIENT_MILLIS,
  STREAM_KEEPS_SLOT_MILLIS,
  UNREFUSED_FOLLOWERS,
} from "../../../edge/crowds/leader.ts";
import { CALLED_TOGETHER, SLOT_LAPSES_MILLIS } from "../../../edge/crowds/waiting-list.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../../../edge/limits.ts";
import { ABANDONED_AFTER_MILLIS } from "../../../edge/shard/fetch/flights.ts";
import { navigationHeaders, withCookie } from "../../fixtures/browser-headers.ts";
import type { Served } from "../../fixtures/edge-ports.ts";
import { EdgeWorld, FRESH, PAGE } from "../../fixtures/edge-world.ts";
import { textOf } from "../../fixtures/shard-world.ts";

type HeaderRecord = Record<string, string>;

/** A client's request, as an invocation of its own. */
class Client {
  readonly signal = new Cancellation();
  reply: Served | undefined;
  /** The platform has ended the invocation, so its timers never fire. */
  hasVanished = false;

  constructor(world: EdgeWorld, headers: HeaderRecord = {}, url = PAGE) {
    const after: After = (delay, act) => world.after(delay, () => void (this.hasVanished || act()));
    const invocation = { after, signal: () => this.signal };
    void world.reply(headers, { url, invocation }).then((reply) => {
      this.reply = reply;
    });
  }

  get response() {
    return this.reply?.kind === "response" ? this.reply.response : expect.unreachable(this.reply?.code ?? "no answer");
  }

  /** Its status and body, or why it has none. */
  async got(): Promise<string> {
    if (this.reply?.kind !== "response") return this.reply?.code ?? "waits";
    const { response } = this;
    const meta = response.meta ?? expect.unreachable();
    const text = await textOf({ ...response, meta });
    return text === "referred" ? text : `${response.status} ${text}`.trim();
  }
}

/** Clients that arrive at once. */
async function arrive(world: EdgeWorld, count: number, headersOf: (index: number) => HeaderRecord = () => ({})) {
  const clients = Array.from({ length: count }, (_, index) => new Client(world, headersOf(index)));
  await world.settle();
  return clients;
}

/** What the clients have got, with the number of each. */
async function countOutcomes(clients: readonly Client[]): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  for (const got of await Promise.all(clients.map((client) => client.got()))) counts[got] = (counts[got] ?? 0) + 1;
  return counts;
}

/** Responds to the only request to the origin, and runs what follows at once. */
async function respond(world: EdgeWorld, body: string, headers: HeaderRecord = FRESH, status = 200): Promise<void> {
  (await world.only()).respond(status, headers, body);
  await world.settle();
  await world.settle();
}

async function pass(world: EdgeWorld, millis: number, step = 500): Promise<void> {
  for (let passed = 0; passed < millis; passed += step) await world.pass(step);
}

const browser = (index: number): HeaderRecord => ({ ...navigationHeaders(index), "accept-encoding": "identity" });

describe("a crowd on a cold page", () => {
  test("sends one request to the shard, and only one client counts as a miss", async () => {
    const world = new EdgeWorld();
    const clients = await arrive(world, 1);
    await world.pass(100);
    clients.push(...(await arrive(world, 99)));
    await world.pass(400);
    await respond(world, "page");
    expect([world.came, await countOutcomes(clients)]).toEqual([1, { "200 page": 100 }]);
    const [first, second] = clients.map(({ response }) => response);
    expect(first?.meta?.answered.outcome).toBe("miss");
    expect(second?.meta?.answered).toEqual({ outcome: "collapsed", by: "origin" });
    expect(second?.meta?.cacheStatus.at(-1)).toBe("meridian-edge;fwd=uri-miss;collapsed");
    expect(second?.meta?.timings.shard).toBe(400);
  });

  test("of 10,000 browsers costs a scout and a fill, and fits into the flights' memory", async () => {
    const world = new EdgeWorld();
    const held = flightMemory.held;
    const clients = await arrive(world, 10_000, browser);
    await respond(world, "scout's");
    await respond(world, "page");
    await pass(world, 10_000 / CALLED_TOGETHER + 1, 1);
    expect([world.came, await countOutcomes(clients)]).toEqual([2, { "200 scout's": 1, "200 page": 9_999 }]);
    expect(flightMemory.held).toBe(held);
  });

  test.each([{ edgeCache: "never" as const }, { residency: ["weur" as const] }])(
    "is served on a route without copies: %j",
    async (route) => {
      const world = new EdgeWorld(route);
      const clients = await arrive(world, 200);
      await world.pass(100);
      await respond(world, "page");
      expect([world.came, await countOutcomes(clients)]).toEqual([EDGE_LIMITS.leadersOfHits, { "200 page": 200 }]);
    },
  );

  test("has one leader for each variant, as soon as a scout has shown them", async () => {
    const world = new EdgeWorld();
    const varies = { ...FRESH, vary: "Accept-Language" };
    const clients = await arrive(world, 41, (index) => ({
      ...browser(index),
      "accept-language": index % 2 ? "de" : "en",
    }));
    await respond(world, "en", varies);
    expect(world.requests).toHaveLength(2);
    for (const call of world.requests.splice(0)) call.respond(200, varies, call.request.headers.get("accept-language"));
    await world.settle();
    expect([world.came, await countOutcomes(clients)]).toEqual([3, { "200 en": 21, "200 de": 20 }]);
  });

  test("shares a 304 and a range only among requests with the same conditions", async () => {
    const world = new EdgeWorld();
    const kinds: HeaderRecord[] = [{}, { "if-none-match": '"1"' }, { "if-none-match": '"0"' }, { range: "bytes=1-2" }];
    const clients = await arrive(world, 40, (index) => kinds[index % 4] ?? {});
    await respond(world, "page", { ...FRESH, etag: '"1"' });
    expect([world.came, await countOutcomes(clients)]).toEqual([4, { "200 page": 20, "304": 10, "206 ag": 10 }]);
  });

  test("shares an error that the shard gives to all who wait", async () => {
    const world = new EdgeWorld();
    const clients = await arrive(world, 50);
    await respond(world, "down", {}, 502);
    const later = await arrive(world, 50);
    (await world.only()).fail();
    await world.settle();
    expect([world.came, await countOutcomes(clients)]).toEqual([2, { "502 down": 50 }]);
    expect(new Set(later.map(({ response }) => response.meta?.answered.outcome))).toEqual(new Set(["error"]));
  });

  test("is not refused as excess load", async () => {
    const world = new EdgeWorld();
    world.isShedding = true;
    const clients = await arrive(world, 50);
    await respond(world, "page");
    expect(await countOutcomes(clients)).toEqual({ "200 page": 50 });
  });

  test("is refused as excess load while it is small, as that of every popular page in an overload is", async () => {
    const world = new EdgeWorld();
    world.isShedding = true;
    const clients = await arrive(world, UNREFUSED_FOLLOWERS);
    expect(await countOutcomes(clients)).toEqual({ "region-overloaded": UNREFUSED_FOLLOWERS });
  });

  test("is served, with its leader, although the leader's responses were late twice", async () => {
    const world = new EdgeWorld();
    const stall = async (): Promise<void> => {
      const { promise, resolve } = Promise.withResolvers<void>();
      await world.pass(SHARD_LIMITS.sentValidMillis + 1);
      const release = releases.shift();
      world.slow = releases.length > 0 ? promise : undefined;
      if (releases.length > 0) releases[0] = resolve;
      release?.();
      await world.settle();
    };
    const first = Promise.withResolvers<void>();
    const releases = [first.resolve, first.resolve];
    world.slow = first.promise;
    const clients = await arrive(world, 20);
    await respond(world, "page", { "cache-control": "max-age=600" });
    await stall();
    await stall();
    expect(await countOutcomes(clients)).toEqual({ "200 page": 20 });
  });
});

describe("a follower does not take", () => {
  test("a response of another variant", async () => {
    const world = new EdgeWorld({ detectVary: true });
    const varies = { ...FRESH, vary: "X-Mode" };
    const clients = await arrive(world, 2, (index) => ({ "x-mode": `${index}` }));
    for (let round = 0; round < 3; round += 1) {
      for (const call of world.requests.splice(0)) call.respond(200, varies, call.request.headers.get("x-mode"));
      await world.settle();
    }
    expect(await countOutcomes(clients)).toEqual({ "200 0": 1, "200 1": 1 });
    // A new isolate does not know what the page varies by.
    world.newIsolate();
    world.dataCentre.records.clear();
    expect(await countOutcomes(await arrive(world, 2, (index) => ({ "x-mode": `${index}` })))).toEqual({
      "200 0": 1,
      "200 1": 1,
    });
  });

  test("a response for visitors with a guest cookie that it lacks", async () => {
    const world = new EdgeWorld();
    const guest = (index: number) => withCookie(browser(index), `guest=${index}`);
    await arrive(world, 1, guest);
    await respond(world, "page");
    const [known] = await arrive(world, 1, guest);
    const [unknown] = await arrive(world, 1, (index) => withCookie(browser(index), "theme=dark"));
    await world.pass(100);
    await respond(world, "page", { ...FRESH, "set-cookie": "guest=new" });
    expect([await known?.got(), await unknown?.got()]).toEqual(["200 page", "referred"]);
  });

  test("a redirect to another site, which would lack its campaign parameters", async () => {
    const world = new EdgeWorld({ key: { query: { except: ["utm_*"] } } });
    const away = { ...FRESH, location: "https://other.test/" };
    await arrive(world, 1, browser);
    await respond(world, "for the scout", away, 302);
    const clients = [new Client(world, browser(1)), new Client(world, browser(2), `${PAGE}?utm_source=letter`)];
    await world.settle();
    await world.pass(100);
    await respond(world, "for all", away, 302);
    expect(await countOutcomes(clients)).toEqual({ "302 for all": 1, referred: 1 });
  });

  test("a response from before a purge that it demands", async () => {
    const world = new EdgeWorld().joined();
    const [first] = await arrive(world, 1);
    const old = await world.only();
    const [[hub, counter] = []] = Object.entries(world.purge({ kind: "url", url: PAGE }, "soft"));
    const [second] = await arrive(world, 1, () => ({ "meridian-min-purge": `${hub}.${counter}` }));
    expect(world.came).toBe(2);
    old.respond(200, FRESH, "old");
    await respond(world, "new");
    expect([await first?.got(), await second?.got()]).toEqual(["200 old", "200 new"]);
  });

  test("a response whose lease has ended before its turn", async () => {
    const world = new EdgeWorld();
    const clients = await arrive(world, CALLED_TOGETHER + 11);
    await respond(world, "old");
    world.purge({ kind: "url", url: PAGE });
    await world.pass(LIMITS.leaseMillis + 1);
    await respond(world, "new");
    expect(await countOutcomes(clients)).toEqual({ "200 old": CALLED_TOGETHER + 1, "200 new": 10 });
  });

  test("a response whose lease ends before the runtime lets the follower continue", async () => {
    const world = new EdgeWorld();
    await arrive(world, 1);
    // The follower cancels its timer as soon as it continues.
    let delay: number = SHARD_LIMITS.sentValidMillis + 1;
    const after: After = () => () => {
      world.now = epochMillis(world.now + delay);
      delay = 0;
    };
    const reply = world.reply({}, { invocation: { after } });
    await world.pass(100);
    await respond(world, "page");
    expect(await reply).toMatchObject({ response: { meta: { answered: { outcome: "hit" } } } });
    expect(world.came).toBe(2);
  });

  test("a response that was released before a change, which it follows", async () => {
    const world = new EdgeWorld();
    const way = Promise.withResolvers<void>();
    world.slow = way.promise;
    const [first] = await arrive(world, 1);
    await world.pass(200);
    await respond(world, "old");
    await world.change();
    const [second] = await arrive(world, 1);
    way.resolve();
    await respond(world, "new");
    expect([await first?.got(), await second?.got()]).toEqual(["200 old", "200 new"]);
  });
});

describe("requests that gain nothing from waiting", () => {
  test("go to the shard together once their page is known to be private", async () => {
    const world = new EdgeWorld();
    const clients = await arrive(world, 20, browser);
    for (const body of ["mine", "yours"]) await respond(world, body, { "cache-control": "private" });
    expect(await countOutcomes(clients)).toEqual({ "200 mine": 1, "200 yours": 1, referred: 18 });
    world.slow = new Promise(() => undefined);
    await arrive(world, 20, browser);
    expect(world.came).toBe(40);
  });

  test.each([
    ["pages with credentials", (index: number) => ({ ...browser(index), authorization: "Bearer 1" })],
    ["event streams", () => ({ accept: "text/event-stream" })],
    ["requests that have passed Meridian before", () => ({ "cdn-loop": "meridian" })],
  ])("never wait: %s", async (_name, headersOf) => {
    const world = new EdgeWorld();
    world.slow = new Promise(() => undefined);
    await arrive(world, 5, headersOf);
    expect(world.came).toBe(5);
  });

  test("never wait, nor call a shard: pages with a session cookie", async () => {
    const world = new EdgeWorld();
    const clients = await arrive(world, 5, (index) => withCookie(browser(index), "sessionid=1"));
    expect([world.came, await countOutcomes(clients)]).toEqual([0, { referred: 5 }]);
  });

  test("go to the shard together if its hits are not copied", async () => {
    const world = new EdgeWorld();
    await world.fetched("page", { "cache-control": "max-age=1, stale-while-revalidate=600" });
    await world.pass(2_000);
    await arrive(world, 1);
    world.slow = new Promise(() => undefined);
    await arrive(world, 10);
    expect(world.came).toBe(12);
  });

  test("each find out at once that the regions are lost", async () => {
    const world = new EdgeWorld();
    world.isLost = true;
    expect(await countOutcomes(await arrive(world, 20))).toEqual({ referred: 20 });
  });
});

describe("a body", () => {
  test("without a length, or a long one, is shared", async () => {
    const world = new EdgeWorld();
    const clients = await arrive(world, 10);
    const pipe = (await world.only()).stream(200, FRESH);
    await world.settle();
    pipe.write("x".repeat(300_000));
    pipe.end();
    await world.settle();
    expect([world.came, await countOutcomes(clients)]).toEqual([1, { [`200 ${"x".repeat(300_000)}`]: 10 }]);
  });

  test("that is slow streams from the shard to a limited number, and the others get it once it is stored", async () => {
    const world = new EdgeWorld();
    const clients = await arrive(world, 2 * LEADERS_OF_OWN);
    const pipe = (await world.only()).stream(200, FRESH);
    pipe.write("head ");
    await world.settle();
    await world.pass(ARRIVING_BODY_MILLIS);
    expect(clients.filter(({ reply }) => reply !== undefined)).toHaveLength(LEADERS_OF_OWN);
    pipe.write("foot");
    pipe.end();
    await world.settle();
    await world.pass(STREAM_KEEPS_SLOT_MILLIS);
    expect(await countOutcomes(clients)).toEqual({ "200 head foot": clients.length });
  });

  test("is not waited for until the response's lease has ended", async () => {
    const world = new EdgeWorld();
    const way = Promise.withResolvers<void>();
    world.slow = way.promise;
    const [first] = await arrive(world, 2);
    (await world.only()).stream(200, FRESH).write("head ");
    await world.settle();
    await world.pass(SHARD_LIMITS.sentValidMillis - 20);
    way.resolve();
    await world.settle();
    await pass(world, ARRIVING_BODY_MILLIS, 10);
    expect(first?.response.meta?.answered.outcome).toBe("miss");
  });

  test("that breaks off fails for the leader's client, and reaches no follower", async () => {
    const world = new EdgeWorld();
    const [first, second] = await arrive(world, 2);
    const pipe = (await world.only()).stream(200, FRESH);
    pipe.write("half");
    await world.settle();
    pipe.break();
    await respond(world, "whole");
    await expect(first?.got()).rejects.toThrow();
    expect(await second?.got()).toBe("200 whole");
  });
});

describe("requests that end", () => {
  test("the leader's request continues for its followers after its client has left", async () => {
    const world = new EdgeWorld();
    const [leader, ...followers] = await arrive(world, 5);
    leader?.signal.abort();
    await pass(world, 5_000);
    await respond(world, "page");
    expect([world.came, await countOutcomes(followers)]).toEqual([1, { "200 page": 4 }]);
  });

  test("the fill is cancelled after the last client has left", async () => {
    const world = new EdgeWorld();
    const clients = await arrive(world, 3);
    const { request } = await world.only();
    for (const client of clients) {
      await pass(world, 2 * ABANDONED_AFTER_MILLIS);
      expect(request.signal?.aborted).toBe(false);
      client.signal.abort();
      await world.settle();
    }
    await pass(world, ABANDONED_AFTER_MILLIS);
    expect(request.signal?.aborted).toBe(true);
  });

  test("a leader without a client gets a successor before the platform ends it", async () => {
    const world = new EdgeWorld();
    const [leader] = await arrive(world, 5);
    leader?.signal.abort();
    await pass(world, LEADS_WITHOUT_CLIENT_MILLIS + 1_000);
    expect(world.came).toBe(2);
  });

  test("a follower leads if the leader and all before it have vanished", async () => {
    const world = new EdgeWorld();
    world.slow = new Promise(() => undefined);
    const clients = await arrive(world, 10);
    for (const client of clients.slice(0, 8)) client.hasVanished = true;
    await respond(world, "page");
    world.slow = undefined;
    await pass(world, SLOT_LAPSES_MILLIS + 2_000);
    expect(await countOutcomes(clients.slice(8))).toEqual({ "200 page": 2 });
  });

  test("a follower gives up when its time is over, and the memory of one that has vanished is returned", async () => {
    const world = new EdgeWorld();
    world.slow = new Promise(() => undefined);
    await arrive(world, 1);
    await respond(world, "page");
    const held = flightMemory.held;
    const [waiting, vanished] = await arrive(world, 2);
    if (vanished !== undefined) vanished.hasVanished = true;
    await pass(world, LIMITS.requestBudgetMillis, 1_000);
    expect(await waiting?.got()).toBe("too-late");
    world.isLost = true;
    new Client(world, {}, "http://site.test/other");
    await world.settle();
    expect(flightMemory.held).toBe(held);
  });
});

describe("the memory for followers", () => {
  let taken = 0;
  afterEach(() => flightMemory.hold(-taken));

  test("ends before that for their fill does", async () => {
    const world = new EdgeWorld();
    taken = flightMemory.free - LEFT_BY_FOLLOWERS_BYTES - 10.5 * FOLLOWER_BYTES;
    flightMemory.hold(taken);
    const clients = await arrive(world, 21);
    await respond(world, "page");
    expect(await countOutcomes(clients)).toEqual({ "200 page": 11, "too-many-waiting": 10 });
  });
});

test("if the route forwards everything, a 429 that one client may have caused is not given to its followers", async () => {
  const world = new EdgeWorld({ forward: "all" });
  const clients = await arrive(world, 5);
  await respond(world, "too many", {}, 429);
  await respond(world, "page");
  expect(await countOutcomes(clients)).toEqual({ "429 too many": 1, "200 page": 4 });
});

test("a follower that arrived after the origin was contacted does not take its leader's overtaken response", async () => {
  const world = new EdgeWorld();
  const edge = world.newIsolate();
  const overtake = async (body: string): Promise<void> => {
    await world.pass(50);
    world.purge({ kind: "everything" });
    world.push();
    await respond(world, body);
    await world.pass(50);
  };
  await arrive(world, 1);
  await overtake("first");
  const early = await arrive(world, 1);
  const onItsWay = Promise.withResolvers<void>();
  world.slow = onItsWay.promise;
  await overtake("second");
  // Another edge starts the third fetch. `early` joins it as a leader, when `late` is waiting already.
  world.newIsolate();
  await arrive(world, 1);
  world.useIsolate(edge);
  await world.pass(50);
  const late = await arrive(world, 1);
  onItsWay.resolve();
  await world.settle();
  await overtake("third");
  await respond(world, "fourth");
  expect([await countOutcomes(early), await countOutcomes(late)]).toEqual([{ "200 third": 1 }, { "200 fourth": 1 }]);
});
