// The response to a client from a stored one: conditions, ranges, HEAD, and Meridian's own errors.

import { describe, expect, test } from "vitest";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import type { Body } from "../../../edge/body/source.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { releaseFailure, responseFrom } from "../../../edge/store/release.ts";
import { FAILURES } from "../../../edge/tier/failures.ts";
import type { TierRequest, UpstreamFailure } from "../../../edge/tier/tier.ts";
import { storedWith } from "../http/exchange.ts";

const STORED = storedWith(
  { etag: '"v1"', "last-modified": "Mon, 01 Jan 2024 00:00:00 GMT", "content-type": "text/plain" },
  { bornAt: epochMillis(0), freshFor: millis(0) },
);
const BYTES = new TextEncoder().encode("0123456789");

function serve(method: string, headers: Record<string, string>, body: Body = { kind: "bytes", bytes: BYTES }) {
  const given = responseFrom(
    { method, headers: HeadersList.from(Object.entries(headers)), requestId: "r" },
    STORED,
    body,
  );
  const text = given.body.kind === "bytes" ? new TextDecoder().decode(given.body.bytes) : given.body.kind;
  return { status: given.status, text, headers: given.headers };
}

describe("a stored response", () => {
  test.each([
    ["a plain request", {}, 200, "0123456789"],
    ["a tag that matches", { "if-none-match": '"v1"' }, 304, "none"],
    ["a weak tag that matches", { "if-none-match": 'W/"v1"' }, 304, "none"],
    ["a tag that does not match", { "if-none-match": '"v2"' }, 200, "0123456789"],
    ["a date that has not passed", { "if-modified-since": "Mon, 01 Jan 2024 00:00:00 GMT" }, 304, "none"],
    [
      "a tag before a date",
      { "if-none-match": '"v2"', "if-modified-since": "Mon, 01 Jan 2024 00:00:00 GMT" },
      200,
      "0123456789",
    ],
    ["a precondition that fails", { "if-match": '"v2"' }, 412, "none"],
    ["a range", { range: "bytes=2-4" }, 206, "234"],
    ["a range of the end", { range: "bytes=-3" }, 206, "789"],
    ["a range beyond the end", { range: "bytes=10-" }, 416, "none"],
    ["a range under a tag that holds", { range: "bytes=0-0", "if-range": '"v1"' }, 206, "0"],
    ["a range under a tag that does not hold", { range: "bytes=0-0", "if-range": '"v2"' }, 200, "0123456789"],
    ["a range that is none", { range: "lines=1-2" }, 200, "0123456789"],
  ] as const)("serves %s", (_what, headers, status, text) => {
    expect(serve("GET", headers)).toMatchObject({ status, text });
  });

  test("has the position of a range, or the total length if the range is unsatisfiable", () => {
    expect(serve("GET", { range: "bytes=2-4" }).headers.get("content-range")).toBe("bytes 2-4/10");
    expect(serve("GET", { range: "bytes=2-4" }).headers.get("content-length")).toBe("3");
    expect(serve("GET", { range: "bytes=10-" }).headers.get("content-range")).toBe("bytes */10");
  });

  test("serves HEAD without a body, with the length for GET, and ignores its range", () => {
    const head = serve("HEAD", { range: "bytes=2-4" });
    expect([head.status, head.text, head.headers.get("content-length")]).toEqual([200, "none", "10"]);
  });

  test("cancels the body of a response that is sent without one", () => {
    let isCancelled = false;
    const cancel = (): void => {
      isCancelled = true;
    };
    const open = () => ({ read: async () => undefined, cancel });
    expect(serve("GET", { "if-none-match": '"v1"' }, { kind: "stream", length: 10, open }).status).toBe(304);
    expect(isCancelled).toBe(true);
  });
});

test("an error of our own is a problem document that no tier below stores", () => {
  const context = { tier: "shard", requestId: "r" };
  const request = { method: "GET", headers: new HeadersList(), context } as unknown as TierRequest;
  const outcome = { kind: "failed", detail: "cut-off" } as const;
  const given = releaseFailure(request, FAILURES.cutOff, { outcome, vector: {}, drained: [], timings: {} });
  expect(given.status).toBe(503);
  expect(given.headers.get("content-type")).toBe("application/problem+json");
  expect(given.headers.get("retry-after")).toBe("1");
  expect(given.headers.get("proxy-status")).toContain("proxy_internal_error");
  expect(given.meta.personal).toBe(true);
});

describe("in metrics", () => {
  const outcomeFor = (failure: UpstreamFailure): string => {
    const request = { method: "GET", headers: new HeadersList(), context: { tier: "shard", requestId: "r" } };
    const outcome = { kind: "failed", detail: failure.code } as const;
    const releasing = { outcome, vector: {}, drained: [], timings: {} };
    return releaseFailure(request as unknown as TierRequest, failure, releasing).meta.answered.outcome;
  };

  test.each([
    ["demands a purge that this region does not know", FAILURES.unknownPurge],
    ["allows only a stored response", FAILURES.notCached],
    ["claims to have passed through here already", FAILURES.loop],
  ])("a request that %s is refused: clients cannot raise alerts", (_request, failure) => {
    expect(outcomeFor(failure)).toBe("refused");
  });

  test("an overloaded shard is an error", () => expect(outcomeFor(FAILURES.overloaded)).toBe("error"));
});
