// A response that ignores a complete purge is found, and nothing else is reported.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { PurgeCheck, type ReportedPurge } from "../../../edge/observe/purge-check.ts";

const purge = (id: string, severity: "soft" | "hard", scope: ReportedPurge["scopes"][number], state = "complete") =>
  ({ id, state, severity, scopes: [scope] }) as const;
const LEARNED = epochMillis(1_000);
const checkOf = (purges: readonly ReportedPurge[], responses = 50) =>
  new PurgeCheck(purges, LEARNED, { canonicalUrls: (url) => [url], responses });

const response = {
  arrivedAt: epochMillis(1_001),
  url: "https://h.example/a",
  tags: ["shoes"],
  outcome: "hit",
} as const;
const SHOES = { kind: "tag", tag: "shoes" } as const;

test.each([
  ["hard", "hit", 4, "outdated"],
  ["hard", "stale", 4, "outdated"],
  ["hard", "hit", 5, "current"],
  ["soft", "hit", 4, "outdated"],
  ["soft", "stale", 4, "current"],
] as const)(
  "after a %s purge at 5, a %s whose fetch began when %i was known is %s",
  (severity, outcome, known, verdict) => {
    const check = checkOf([purge("weur.igc77eu68t6r.5", severity, SHOES)]);
    expect(check.evaluate({ ...response, outcome, seen: { "weur.igc77eu68t6r": known } })).toBe(verdict);
  },
);

test("purges of other responses, and purges that are not complete, do not count", () => {
  const others = [
    purge("weur.igc77eu68t6r.5", "hard", { kind: "tag", tag: "hats" }),
    purge("weur.igc77eu68t6r.6", "hard", { kind: "url", url: "https://h.example/b" }),
    purge("weur.igc77eu68t6r.7", "hard", SHOES, "applied"),
  ];
  expect(checkOf(others).evaluate({ ...response, seen: {} })).toBe("current");
  expect(
    checkOf([...others, purge("weur.igc77eu68t6r.4", "hard", { kind: "everything" })]).evaluate({
      ...response,
      seen: {},
    }),
  ).toBe("outdated");
});

test("only requests that arrive after the hub's report are checked, up to a number", () => {
  const check = checkOf([purge("weur.igc77eu68t6r.5", "hard", SHOES)], 2);
  expect([LEARNED, response.arrivedAt].map((at) => check.isFor(at))).toEqual([false, true]);
  for (let count = 0; count < 2; count += 1) check.evaluate({ ...response, seen: { "weur.igc77eu68t6r": 5 } });
  expect(check.isFor(response.arrivedAt)).toBe(false);
  expect(checkOf([]).isFor(response.arrivedAt)).toBe(false);
});

test("nothing is checked against more purges than a set keeps apart, which would report current responses", () => {
  const scopes = Array.from({ length: 5_000 }, (_, index) => ({ kind: "tag", tag: `hat-${index}` }) as const);
  const large = (count: number) =>
    Array.from({ length: count }, (_, purged) => ({
      ...purge(`weur.igc77eu68t6r.${purged + 1}`, "hard", SHOES),
      scopes: scopes.map(({ kind, tag }) => ({ kind, tag: `${purged}-${tag}` })),
    }));
  expect([1, 7].map((count) => checkOf(large(count)).isFor(response.arrivedAt))).toEqual([true, false]);
});
