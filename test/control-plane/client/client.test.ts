// The published client against the control API itself, in memory: what it sends, what it repeats, and the errors that
// it throws.

import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { MeridianClient, type MeridianError } from "../../../control-plane/client/client.web.ts";
import { CLIENT_LIMITS } from "../../../control-plane/client/limits.ts";
import { Deployment, TOKENS } from "../api/deployment.ts";

let world: Deployment;
/** What happens to the next requests instead of a response; then the API responds. */
let faults: (() => Response | Promise<Response>)[];
let bodies: Record<string, unknown>[];

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  world = await Deployment.start();
  faults = [];
  bodies = [];
});
afterEach(() => vi.useRealTimers());

function clientAs(as: keyof typeof TOKENS): MeridianClient {
  const request: typeof fetch = async (url, init) => {
    if (typeof init?.body === "string") bodies.push(JSON.parse(init.body));
    const fault = faults.shift();
    if (fault !== undefined) return fault();
    const { pathname, search } = new URL(String(url));
    return world.request(pathname + search, init);
  };
  return new MeridianClient({ api: "http://control.test", token: TOKENS[as], fetch: request });
}

/** The outcome of a call whose pauses take no time. */
async function outcomeOf<Value>(
  call: Promise<Value>,
): Promise<{ readonly value?: Value; readonly error?: MeridianError }> {
  const settled = call.then(
    (value) => ({ value }),
    (error: MeridianError) => ({ error }),
  );
  await vi.runAllTimersAsync();
  return settled;
}

const noResponse = () => Promise.reject(new TypeError("fetch failed", { cause: new Error("connect ECONNREFUSED") }));

describe("a purge", () => {
  test("that waits until it is complete returns the receipt", async () => {
    for (const hub of world.hubs.values()) hub.state = "complete";
    const { value } = await outcomeOf(clientAs("purge").purge({ tags: ["a"], wait: "complete" }));
    expect(value).toMatchObject({ id: "weur.abcd12.1", state: "complete", scopes: { tags: ["a"] } });
    expect(bodies).toMatchObject([{ tags: ["a"], wait: "complete", timeoutSeconds: 30 }]);
  });

  test("that is not complete in time is an error with its receipt, so that nobody takes it for complete", async () => {
    const { error } = await outcomeOf(clientAs("purge").purge({ tags: ["a"], wait: "complete", timeoutSeconds: 5 }));
    expect(error).toMatchObject({ code: "not-reached", receipt: { id: "weur.abcd12.1", state: "accepted" } });
    expect(error?.message).toBe("After 5 s the purge weur.abcd12.1 is accepted, not complete. It continues.");
  });

  test("waits for long leases of edges beyond the usual time, but not beyond the caller's own", async () => {
    const { value } = await outcomeOf(clientAs("purge").purge({ tags: ["a"] }));
    const waiting = () => Response.json({ ...value, edgeLeasesUntil: "2026-11-20T10:16:12.000Z" }, { status: 202 });
    for (const hub of world.hubs.values()) hub.state = "complete";
    [faults, bodies] = [[waiting], []];
    const completed = await outcomeOf(clientAs("purge").purge({ tags: ["a"], wait: "complete" }));
    expect(completed.value?.state).toBe("complete");
    expect(bodies).toMatchObject([{ timeoutSeconds: 30 }, { ...bodies[0], timeoutSeconds: 60 }]);
    faults = [waiting];
    const { error } = await outcomeOf(clientAs("purge").purge({ tags: ["a"], wait: "complete", timeoutSeconds: 5 }));
    expect(error?.message).toContain("It waits for edgeLeaseSeconds until 2026-11-20T10:16:12.000Z.");
  });

  test("that waits for long leases is not reported as failed if the API stops responding", async () => {
    const { value } = await outcomeOf(clientAs("purge").purge({ tags: ["a"] }));
    const waiting = () => Response.json({ ...value, edgeLeasesUntil: "2026-11-20T10:16:12.000Z" }, { status: 202 });
    faults = [waiting, noResponse, noResponse, noResponse, noResponse];
    const { error } = await outcomeOf(clientAs("purge").purge({ tags: ["a"], wait: "complete" }));
    expect(error).toMatchObject({ code: "not-reached", receipt: { id: value?.id } });
  });

  test("without a response is repeated with the same key, and so is one purge", async () => {
    faults = [noResponse, () => new Response("", { status: 502 })];
    const { value } = await outcomeOf(clientAs("purge").purge({ tags: ["a"] }));
    expect(value?.id).toBe("weur.abcd12.1");
    const keys = bodies.map(({ idempotencyKey }) => idempotencyKey);
    expect(keys).toHaveLength(3);
    expect(new Set(keys).size).toBe(1);
    await outcomeOf(clientAs("purge").purge({ tags: ["a"] }));
    expect(bodies.at(-1)?.idempotencyKey).not.toBe(keys[0]);
  });

  test("keeps the caller's own key", async () => {
    await outcomeOf(clientAs("purge").purge({ tags: ["a"], idempotencyKey: "release-7" }));
    expect(bodies).toMatchObject([{ idempotencyKey: "release-7" }]);
  });

  test("can be counted without being made", async () => {
    const { value } = await outcomeOf(clientAs("purge").dryRun({ everything: true }));
    expect(value).toMatchObject({ dryRun: true, scopes: { everything: true } });
    expect(world.hub("weur").receipts).toEqual([]);
  });
});

describe("a long list", () => {
  const tags = Array.from({ length: 5001 }, (_, index) => `product-${index}`);
  const purge = (request: object) => outcomeOf(clientAs("purge").purge({ tags, idempotencyKey: "k", ...request }));

  test("is sent in batches with keys of their own, and refilled once", async () => {
    const { value } = await purge({ hosts: ["a.example"], soft: true, refill: 5 });
    const { receipts = [] } = value ?? {};
    expect(receipts.flatMap(({ scopes }) => [...scopes.tags, ...scopes.hosts])).toEqual([...tags, "a.example"]);
    const batches = ["k.1", "k.2", "k.3"].map((idempotencyKey) => ({ idempotencyKey, soft: true }));
    expect(bodies).toMatchObject([...batches, { purges: receipts.map(({ id }) => id) }]);
  });

  test("stays one purge if the API takes it", async () => {
    expect((await purge({ tags: tags.slice(1) })).value).not.toHaveProperty("receipts");
    expect(bodies).toMatchObject([{ idempotencyKey: "k" }]);
  });

  test("is sent whole if a batch is late, and waits only once", async () => {
    expect((await purge({ wait: "complete", timeoutSeconds: 3 })).error?.code).toBe("not-reached");
    expect(bodies.map(({ timeoutSeconds }) => timeoutSeconds)).toEqual([3, 0, 0]);
  });

  test("says how far it got if a batch is refused", async () => {
    const { error } = await purge({ tags: [...tags, "a b"], wait: "complete" });
    expect(error).toMatchObject({ code: "invalid-body", problem: { status: 422 } });
    expect(error?.message).toMatch(/^2 of 3 batches were accepted.*"product-5000".*\/tags\/1/);
  });

  test.each([["a"], [[undefined]], [[]]])("is not %j, which the API refuses", async (wrong) => {
    expect((await purge({ tags: wrong })).error?.code).toBe("invalid-body");
  });
});

describe("an error", () => {
  test("has the API's problem, and a message that locates each error", async () => {
    const { error } = await outcomeOf(clientAs("purge").purge({ urls: ["https://a.example/", "x"], tags: ["a b"] }));
    expect(error).toMatchObject({ name: "MeridianError", code: "invalid-body", problem: { status: 422 } });
    expect(error?.message).toMatch(/^The body is invalid: \/urls\/1: .+\n {2}\/tags\/0: .+/);
    expect(bodies).toHaveLength(1);
  });

  test("names the missing scope, and is not repeated", async () => {
    const { error } = await outcomeOf(clientAs("read").purge({ tags: ["a"] }));
    expect(error).toMatchObject({ code: "scope-missing", message: expect.stringContaining("purge") });
    expect(bodies).toHaveLength(1);
  });

  test("after the last attempt has the reason for which there was no response", async () => {
    faults = new Array(CLIENT_LIMITS.clientAttempts).fill(noResponse);
    const { error } = await outcomeOf(clientAs("read").status());
    expect(error).toMatchObject({
      code: "unreachable",
      message: "No response from http://control.test: connect ECONNREFUSED",
    });
    expect(faults).toEqual([]);
  });

  test.each([
    ["a page", "<!doctype html>", 200],
    ["another server's JSON", '{"ok":true}', 200],
    ["another server's error", '{"error":"no"}', 404],
  ])("says that %s is not the API's response", async (_what, text, status) => {
    faults = [() => new Response(text, { status })];
    const { error } = await outcomeOf(clientAs("purge").purge({ tags: ["a"] }));
    expect(error).toMatchObject({ code: "not-the-api", message: expect.stringContaining(`status ${status}`) });
  });

  test.each([
    [undefined, "api is not set"],
    ["", "api is not set"],
    ["localhost:8786", 'api is "localhost:8786"'],
  ])("names an address that is none: %s", async (api, message) => {
    const { error } = await outcomeOf(new MeridianClient({ api, token: "t" }).status());
    expect(error).toMatchObject({ code: "unreachable", message: expect.stringContaining(message) });
  });

  test("is thrown at once if the API demands a longer pause than a call may take", async () => {
    const later = (seconds: number) => () =>
      new Response(
        JSON.stringify({ code: "too-many-requests", title: "Too many requests", detail: "wait", status: 429 }),
        {
          status: 429,
          headers: { "retry-after": String(seconds) },
        },
      );
    faults = [later(2)];
    expect((await outcomeOf(clientAs("read").status())).value?.answeredBy).toBe("weur");
    faults = [later(3600)];
    expect((await outcomeOf(clientAs("read").status())).error).toMatchObject({ code: "too-many-requests" });
  });
});

describe("a prefetch", () => {
  const URLS = ["https://a.example/", "https://a.example/b"];

  test("counts only what is newer than a purge, and returns the sum", async () => {
    const after = "weur.abcd12.1";
    const { value } = await outcomeOf(clientAs("prefetch").prefetch({ urls: URLS, regions: ["weur"], after }));
    expect(value).toMatchObject({ urls: 2, regions: 1, warm: 2, failed: 0, bytes: 200, failures: [] });
    expect(world.prefetched).toMatchObject([{ after }, { after }]);
  });

  test("is repeated if the response breaks off, and for URLs that are left", async () => {
    const ended = {
      kind: "ended",
      warm: 1,
      unstored: 0,
      passedOver: 0,
      failed: 0,
      bytes: 5,
      omitted: 0,
      left: [URLS[1]],
    };
    const lines = (...all: object[]) => new Response(all.map((line) => `${JSON.stringify(line)}\n`).join(""));
    const began = { kind: "began", urls: 2, regions: 1, visits: 2 };
    faults = [() => lines(began), () => lines(began, ended)];
    const call = clientAs("prefetch").prefetch({ urls: URLS, sitemap: "https://a.example/s.xml", regions: ["weur"] });
    const { value } = await outcomeOf(call);
    expect(bodies.map(({ urls, sitemap }) => [urls, sitemap !== undefined])).toEqual([
      [URLS, true],
      [URLS, true],
      [[URLS[1]], false],
    ]);
    expect(value).toMatchObject({ urls: 2, warm: 2, bytes: 105 });
  });
});

test("status, receipts and explanations are the API's responses", async () => {
  const explanation = {
    url: "https://a.example/",
    method: "GET",
    route: "all",
    mode: "bypass" as const,
    client: { coordinates: { latitude: 1, longitude: 2 }, source: "region" },
    regions: [],
    origin: { name: "shop", url: "https://origin.example" },
    rules: { ttl: {}, key: {}, whenCutOff: "serve" as const },
  };
  world.explained = { kind: "explained", explanation };
  const reader = clientAs("read");
  expect((await outcomeOf(reader.explain({ url: "https://a.example/", from: "JP", live: true }))).value).toEqual(
    explanation,
  );
  expect(world.explanations).toMatchObject([{ url: "https://a.example/", from: "JP", live: true }]);
  expect((await outcomeOf(reader.status())).value?.regions.map(({ id }) => id)).toEqual(["enam", "weur", "apac"]);
  await world.purge({ tags: ["a"] });
  expect((await outcomeOf(reader.receipt("weur.abcd12.1"))).value).toMatchObject({ by: "purge", state: "accepted" });
});
