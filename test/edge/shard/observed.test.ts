// Responses by request id: which are remembered, and what is said about them.

import { expect, test } from "vitest";
import { type EpochMillis, epochMillis, millis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { Observed, TRACED_CHARACTERS, TRACED_HITS } from "../../../edge/shard/observed.ts";
import type { TierRequest, TierResponse } from "../../../edge/tier/tier.ts";
import type { Answered, RequestContext } from "../../../edge/tier/wire.ts";

const NOW = epochMillis(1_800_000_000_000);

function release(
  observed: Observed,
  requestId: string,
  outcome: Answered["outcome"],
  over: Partial<RequestContext> = {},
) {
  const context: RequestContext = {
    v: 1,
    tier: "shard",
    url: "http://site.test/a",
    route: "pages",
    passes: false,
    ring: "",
    vector: {},
    client: { scheme: "http", host: "site.test", address: "203.0.113.7" },
    requestId,
    budgetMillis: millis(1_000),
    visited: [],
    ...over,
  };
  const request: TierRequest = { method: "GET", headers: HeadersList.from([["cookie", "secret"]]), context };
  const member = outcome === "hit" ? "meridian-shard;hit;ttl=9" : "meridian-shard;fwd=uri-miss;detail=private";
  const response: TierResponse = {
    status: 200,
    headers: HeadersList.from([["set-cookie", "secret"]]),
    body: { kind: "none" },
    meta: {
      v: 1,
      answered: { outcome, by: outcome === "hit" ? "shard" : "origin" },
      cacheStatus: [member],
      timings: { shard: millis(2) },
      bornAt: epochMillis(NOW - 5_000),
    },
  };
  return observed.released(request, response, NOW as EpochMillis);
}

test("a response is found by its request's id, with its cause and age, and without anything about its client", () => {
  const observed = new Observed();
  release(observed, "one", "miss");
  release(observed, "two", "hit");
  expect(observed.find("one")).toEqual([
    {
      requestId: "one",
      tier: "shard",
      route: "pages",
      at: NOW,
      method: "GET",
      url: "http://site.test/a",
      status: 200,
      outcome: "miss",
      by: "origin",
      cause: "private",
      cacheStatus: ["meridian-shard;fwd=uri-miss;detail=private"],
      timings: { shard: 2 },
      ageSeconds: 5,
    },
  ]);
  expect(observed.find("two")[0]?.cause).toBeUndefined();
  expect(observed.find("three")).toEqual([]);
});

test("many hits displace the oldest hits, and no other responses", () => {
  const observed = new Observed();
  release(observed, "miss", "miss");
  for (let hit = 0; hit <= TRACED_HITS; hit += 1) release(observed, `hit ${hit}`, "hit");
  expect(["miss", "hit 0", "hit 1"].map((id) => observed.find(id).length)).toEqual([1, 0, 1]);
});

test("a long URL is shortened", () => {
  const observed = new Observed();
  release(observed, "long", "miss", { url: `http://site.test/${"a".repeat(8_000)}` });
  expect(observed.find("long")[0]?.url).toHaveLength(TRACED_CHARACTERS);
});

test("edges learn of listeners from responses, until the listeners have left", () => {
  const observed = new Observed();
  expect(release(observed, "a", "hit").meta.watch).toBeUndefined();
  observed.listen({ lasts: millis(1_000), filters: [{ path: "/a" }] }, epochMillis(NOW - 400));
  expect(release(observed, "a", "hit").meta.watch).toEqual({ lasts: 600, filters: [{ path: "/a" }] });
  observed.listen({ lasts: millis(1_000), filters: [{}] }, epochMillis(NOW - 1_000));
  expect(release(observed, "a", "hit").meta.watch).toBeUndefined();
});
