// Calls to a node that may be down. The edge, and the shards below a shield, abandon a call only if the node shows no
// sign of life.

import { describe, expect, test } from "vitest";
import { after } from "../../../config/runtime/time/timers.worker.ts";
import { type EpochMillis, epochMillis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { admit } from "../../../edge/request/admit.ts";
import { EdgeIsolate } from "../../../edge/serve/edge-isolate.ts";
import { ShieldClient } from "../../../edge/shard/upstream/shield-client.ts";
import type { CallResult, ShardReply, UpstreamRequest, UpstreamResponse } from "../../../edge/tier/tier.ts";
import { isAlive, reach } from "../../../edge/upstream/reach.worker.ts";
import { fetchFromRegions } from "../../fixtures/edge-ports.ts";
import { CONFIG } from "../../fixtures/shard-world.ts";
import { admittedOf, arrivalOf, validConfig } from "../request/arrival.ts";
import { contextWith } from "../tier/messages.ts";

const config = validConfig({ ...CONFIG, regions: { weur: {}, enam: {}, apac: {} } });
const now = (): EpochMillis => epochMillis(1_000_000);

const node = (alive: boolean) => () => ({
  fetch: async (url: string) => {
    if (url.endsWith("/alive") && alive) return new Response("alive");
    throw new Error("connection closed");
  },
});

test("a call without any time left is not sent", async () => {
  let calls = 0;
  const counting = () => ({
    fetch: async () => {
      calls += 1;
      return new Response("answer");
    },
  });
  expect(await reach(counting, { path: "/request", init: {}, budgetMillis: 0, after })).toEqual({ kind: "late" });
  expect(calls).toBe(0);
});

describe("a living node that never responds", () => {
  /** Timers end when the test says so. */
  function callSilentNode(budgetMillis: number, probeResponses = 1) {
    const requestedPaths: string[] = [];
    const timers = new Map<() => void, number>();
    const client = new AbortController();
    const cancelled = Promise.withResolvers<void>();
    const fetch = async (url: string, init?: RequestInit) => {
      requestedPaths.push(new URL(url).pathname);
      if (url.endsWith("/alive"))
        return new Response(null, { status: requestedPaths.length - 1 > probeResponses ? 502 : 200 });
      init?.signal?.addEventListener("abort", () => cancelled.resolve());
      await cancelled.promise;
      throw new Error("aborted");
    };
    const after = (delay: number, act: () => void) => {
      timers.set(act, delay);
      return () => void timers.delete(act);
    };
    const endTimer = async () => {
      const [[act, delay] = []] = timers;
      if (act !== undefined && timers.delete(act)) await act();
      return delay;
    };
    const call = { path: "/request", init: {}, budgetMillis, signal: client.signal, after };
    return {
      reached: reach(() => ({ fetch }), call),
      requestedPaths,
      timers,
      endTimer,
      client,
      cancelled: cancelled.promise,
    };
  }

  test("is probed once, and its request is cancelled when the budget is used up", async () => {
    const { reached, requestedPaths, endTimer, cancelled } = callSilentNode(5_000);
    expect([await endTimer(), await endTimer()]).toEqual([1_000, 4_000]);
    expect(await reached).toEqual({ kind: "late" });
    await cancelled;
    expect(requestedPaths).toEqual(["/request", "/alive"]);
  });

  test("is probed again during a long wait, and is unreachable if it was lost meanwhile", async () => {
    const { reached, endTimer } = callSilentNode(100_000, 2);
    expect([await endTimer(), await endTimer(), await endTimer()]).toEqual([1_000, 15_000, 15_000]);
    expect(await reached).toMatchObject({ kind: "unreachable" });
  });

  test("is not probed because a client has left, and no timer remains", async () => {
    const { reached, requestedPaths, timers, client, cancelled } = callSilentNode(5_000);
    client.abort();
    expect(await reached).toEqual({ kind: "late" });
    await cancelled;
    // The failure of the cancelled request is handled before the next event.
    await new Response("-").text();
    expect(requestedPaths).toEqual(["/request"]);
    expect(timers.size).toBe(0);
  });
});

test("a node that responds to others is not probed, and is called unreachable once it has stopped", async () => {
  let probes = 0;
  const silent = () => ({
    fetch: (url: string, init?: RequestInit) => {
      if (url.endsWith("/alive")) probes += 1;
      return new Promise<Response>((_resolve, reject) => {
        init?.signal?.addEventListener("abort", () => reject(new Error("aborted")));
      });
    },
  });
  // Timers run at once.
  const soon = (_delay: number, act: () => void) => {
    const timer = setTimeout(act, 0);
    return () => clearTimeout(timer);
  };
  const seen: number[] = [];
  const isResponding = () => seen.push(probes) < 5;
  const call = { path: "/request", init: {}, budgetMillis: 60_000, after: soon, isResponding };
  expect(await reach(silent, call)).toMatchObject({ kind: "unreachable" });
  expect(seen).toEqual([0, 0, 0, 0, 0]);
  expect(probes).toBe(1);
});

test("waiting requests share one probe, but a request with another timeout sends its own", async () => {
  const [sent, timers, probes] = [[], [], new Map()];
  const fetch = (url: string) => {
    const response = Promise.withResolvers<Response>();
    if (url.endsWith("/alive")) sent.push(response);
    return response.promise;
  };
  const after = (_delay: number, act: () => void) => {
    timers.push(act);
    return () => undefined;
  };
  const call = (usesSlowProbe: boolean) => {
    const reached = reach(() => ({ fetch }), {
      path: "/",
      init: {},
      budgetMillis: 60_000,
      after,
      probes,
      usesSlowProbe,
    });
    timers.at(-1)();
    return reached;
  };
  const [first, second] = [call(false), call(false), call(true)];
  expect(sent).toHaveLength(2);
  sent[0].reject(new Error("connection closed"));
  expect(await Promise.all([first, second])).toMatchObject([{ kind: "unreachable" }, { kind: "unreachable" }]);
  void call(false);
  void call(true);
  expect(sent).toHaveLength(3);
});

describe("a call that fails", () => {
  test("reports the node as unreachable only if its probe fails", async () => {
    const call = { path: "/request", init: {}, budgetMillis: 1_000, after };
    expect(await reach(node(false), call)).toMatchObject({ kind: "unreachable" });
    expect(await reach(node(true), call)).toMatchObject({ kind: "broken" });
  });
});

describe("an error that the platform describes", () => {
  const call = { path: "/request", init: {}, budgetMillis: 1_000, after };
  const overloaded = Object.assign(new Error("too many requests"), { overloaded: true, retryable: true });
  const transient = Object.assign(new Error("the object was reset"), { retryable: true });
  const reset = Object.assign(new Error("storage exceeded its timeout"), {
    overloaded: true,
    durableObjectReset: true,
  });

  /**
   * Calls a living node that fails with each of `errors` and then responds. Returns the result and the paths that were
   * requested.
   */
  const reached = async (init: RequestInit, ...errors: Error[]) => {
    const paths: string[] = [];
    const failing = () => ({
      fetch: async (url: string) => {
        paths.push(new URL(url).pathname);
        const error = url.endsWith("/alive") ? undefined : errors.shift();
        if (error !== undefined) throw error;
        return new Response("answer");
      },
    });
    return [(await reach(failing, { ...call, init })).kind, ...paths];
  };

  test.each([
    ["an overloaded node is neither probed nor called again", {}, [overloaded], ["overloaded", "/request"]],
    ["a transient error is retried once", {}, [transient], ["response", "/request", "/request"]],
    ["a reset is no overload, although it is marked as one", {}, [reset], ["response", "/request", "/request"]],
    [
      "a second transient error is not retried",
      {},
      [transient, transient],
      ["broken", "/request", "/request", "/alive"],
    ],
    ["a node may become overloaded meanwhile", {}, [transient, overloaded], ["overloaded", "/request", "/request"]],
    ["a POST is never sent again", { method: "POST" }, [transient], ["broken", "/request", "/alive"]],
    ["nor is an upload", { method: "PUT", body: "x" }, [transient], ["broken", "/request", "/alive"]],
  ] as const)("%s", async (_case, init, errors, expected) => {
    expect(await reached(init, ...errors)).toEqual(expected);
  });

  test("an overloaded node counts as alive, so that its clients are not sent to another region", async () => {
    expect(await isAlive({ fetch: async () => Promise.reject(overloaded) }, after)).toBe(true);
    expect(await isAlive({ fetch: async () => Promise.reject(transient) }, after)).toBe(false);
  });
});

describe("the edge", () => {
  const arrival = (headers: HeadersList) => arrivalOf(config, "http://site.test/a", { headers });
  const serve = async (edge: EdgeIsolate, ...first: readonly CallResult<UpstreamResponse>[]) => {
    const replies = [...first];
    const admitted = admittedOf(config, "http://site.test/a");
    return fetchFromRegions(
      edge,
      { admitted, method: "GET", headers: new HeadersList(), requestId: "0".repeat(32), arrivedAt: now() },
      { fetchFromShard: async () => replies.shift() ?? { kind: "late" } },
    );
  };
  const nearest = (edge: EdgeIsolate): string | undefined => {
    const admitted = admit(arrival(new HeadersList()));
    return admitted.kind === "admitted" ? edge.regions.choicesFor(admitted)[0]?.region : undefined;
  };

  test("reports a storage failure if one of the regions without a response cannot use its storage", async () => {
    const full = { kind: "lost", storage: true } as const;
    const reply = await serve(new EdgeIsolate(now), full, { kind: "lost" }, full);
    expect(reply).toMatchObject({ kind: "refused", status: 503, code: "storage-failed" });
    const lost = await serve(new EdgeIsolate(now), { kind: "lost" }, { kind: "lost" }, { kind: "lost" });
    expect(lost).toMatchObject({ kind: "refused", code: "regions-lost" });
  });

  test("does not avoid a living region because of a single request's failure", async () => {
    const edge = new EdgeIsolate(now);
    const first = nearest(edge);
    await serve(edge, { kind: "refused" });
    expect(nearest(edge)).toBe(first);
    const other = new EdgeIsolate(now);
    await serve(other, { kind: "lost" });
    expect(nearest(other)).not.toBe(first);
  });

  test("returns 503 if a region is overloaded, and names the region", async () => {
    const reply = await serve(new EdgeIsolate(now), { kind: "overloaded" }, { kind: "late" });
    expect(reply).toMatchObject({ status: 503, code: "region-overloaded", region: "weur" });
  });

  test("tries no third region after two living ones aborted the request, and considers neither lost", async () => {
    const broken = { kind: "refused" } as const;
    expect(await serve(new EdgeIsolate(now), broken, broken)).toMatchObject({ code: "region-broke-off", status: 502 });
    expect(await serve(new EdgeIsolate(now), broken, { kind: "late" })).toMatchObject({ code: "too-late" });
    const lost = { kind: "lost" } as const;
    expect(await serve(new EdgeIsolate(now), lost, lost, lost)).toMatchObject({ code: "regions-lost" });
  });

  test("refuses more headers than its own tiers can forward", () => {
    const header = (length: number) => HeadersList.from([["x", "a".repeat(length)]]);
    expect(admit(arrival(header(64 * 1024 - 5))).kind).toBe("admitted");
    expect(admit(arrival(header(64 * 1024 - 4)))).toMatchObject({ kind: "refused", status: 431 });
  });
});

describe("a request that must not arrive twice", () => {
  const post = (upload?: unknown): UpstreamRequest => ({
    method: "POST",
    headers: new HeadersList(),
    vector: {},
    keyed: { key: "pages http://site.test/a", url: "http://site.test/a", forwardPath: "/a" },
    ...(upload === undefined ? {} : { upload }),
    context: contextWith({ passes: true, requestId: "" }),
  });
  const below = (replies: ShardReply[], dead = 0) => {
    const called: string[] = [];
    let probes = 0;
    const shieldClient = new ShieldClient({
      config,
      region: "apac",
      now,
      deltaSince: () => ({ v: 1, vector: {}, records: [] }) as never,
      apply: async () => "applied",
      isAlive: async () => {
        probes += 1;
        return probes > dead;
      },
      origin: async () => {
        called.push("origin");
        return { kind: "failure", status: 502, code: "x", detail: "", proxyError: "x" };
      },
      request: async ({ region }) => {
        called.push(region);
        return replies.shift() ?? { kind: "late" };
      },
    });
    return { shieldClient, called };
  };

  test.each(["with a body", "without one"])(
    "goes to no second shield once the first may have received it, %s",
    async (body) => {
      for (const lost of [{ kind: "lost" }, { kind: "refused" }] as const) {
        const { shieldClient, called } = below([lost]);
        const result = await shieldClient.fetch(post(body === "with a body" ? {} : undefined));
        expect(result).toMatchObject({ kind: "failure", code: "lost-on-the-way" });
        expect(called).toHaveLength(1);
      }
    },
  );

  test("a GET whose shield cannot handle it yet goes to the origin, and what has a body gets an error", async () => {
    const { shieldClient, called } = below([{ kind: "other-release" }]);
    await shieldClient.fetch({ ...post(undefined), method: "GET" });
    expect(called).toEqual([expect.stringMatching(/weur|enam/), "origin"]);
    const upload = below([{ kind: "other-release" }]);
    expect(await upload.shieldClient.fetch(post({}))).toMatchObject({ code: "shield-not-updated", status: 503 });
    expect(upload.called).toHaveLength(1);
  });

  test("a request reaches only shields that its edge's route allows, whatever this release's route says", async () => {
    const { shieldClient, called } = below([{ kind: "lost" }, { kind: "lost" }, { kind: "lost" }]);
    const request = post(undefined);
    await shieldClient.fetch({ ...request, method: "GET", context: { ...request.context, residency: ["weur"] } });
    expect(called).toEqual(["weur"]);
  });

  test("a GET whose shield is overloaded goes to no other, and gets a 503 with a time to retry", async () => {
    const { shieldClient, called } = below([{ kind: "overloaded" }]);
    const failed = { code: "shield-overloaded", status: 503, retryAfterSeconds: 1 };
    expect(await shieldClient.fetch({ ...post(undefined), method: "GET" })).toMatchObject(failed);
    expect(called).toHaveLength(1);
  });

  test("a GET that two living shields aborted goes to no third one, and neither is considered lost", async () => {
    const { shieldClient, called } = below([{ kind: "refused" }, { kind: "refused" }, { kind: "refused" }]);
    const get = { ...post(undefined), method: "GET" };
    expect(await shieldClient.fetch(get)).toMatchObject({ kind: "failure", code: "shield-broke-off" });
    expect(called).toHaveLength(2);
  });

  test("goes to the next if the first was lost before it was sent", async () => {
    const { shieldClient, called } = below([{ kind: "late" }], 1);
    expect(await shieldClient.fetch(post({}))).toMatchObject({ code: "shield-timeout" });
    expect(called).toHaveLength(1);
  });
});
