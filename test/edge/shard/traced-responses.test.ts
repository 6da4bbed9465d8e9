// Responses by request id: which are remembered, and what is said about them.

import { expect, test } from "vitest";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { TRACED_CHARACTERS, TRACED_HITS, TracedResponses } from "../../../edge/shard/traced-responses.ts";
import type { TierRequest, TierResponse } from "../../../edge/tier/tier.ts";
import type { Answered, RequestContext } from "../../../edge/tier/wire.ts";
import { outcomesOf } from "../observe/recorded.ts";
import { contextWith } from "../tier/messages.ts";

const NOW = epochMillis(1_800_000_000_000);

function record(
  traced: TracedResponses,
  requestId: string,
  outcome: Answered["outcome"],
  over: Partial<RequestContext> = {},
) {
  const client = { scheme: "http", host: "site.test", address: "203.0.113.7" } as const;
  const context = contextWith({ client, requestId, ...over });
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
      outcomes: outcomesOf([member]),
      timings: { shard: millis(2) },
      bornAt: epochMillis(NOW - 5_000),
    },
  };
  traced.record(request, response, NOW);
}

test("a response is found by its request's id, with its cause and age, and without anything about its client", () => {
  const traced = new TracedResponses();
  record(traced, "one", "miss");
  record(traced, "two", "hit");
  expect(traced.find("one")).toEqual([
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
  expect(traced.find("two")[0]?.cause).toBeUndefined();
  expect(traced.find("three")).toEqual([]);
});

test("many hits displace the oldest hits, and no other responses", () => {
  const traced = new TracedResponses();
  record(traced, "miss", "miss");
  for (let hit = 0; hit <= TRACED_HITS; hit += 1) record(traced, `hit ${hit}`, "hit");
  expect(["miss", "hit 0", "hit 1"].map((id) => traced.find(id).length)).toEqual([1, 0, 1]);
});

test("a long URL is shortened", () => {
  const traced = new TracedResponses();
  record(traced, "long", "miss", { url: `http://site.test/${"a".repeat(8_000)}` });
  expect(traced.find("long")[0]?.url).toHaveLength(TRACED_CHARACTERS);
});
