// Failover between the origins of a site: which one gets a request, and when the next one gets it, too.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Readiness } from "../../../origin/health/breaker.ts";
import { type Elsewhere, type FailoverRules, fetchWithFailover } from "../../../origin/health/failover.ts";

/** An origin as one request finds it. */
interface Found {
  readonly readiness?: Readiness;
  /** What its response permits; "none" is a usable response. */
  readonly elsewhere?: Elsewhere;
  readonly isAlive?: boolean;
  /** Whether it responds at all, be it with an error page. */
  readonly responds?: boolean;
  /** Whether it has responded to the request before. */
  readonly isResponding?: boolean;
}

/** Sends a request to origins in these states, named a, b and so on. */
async function send(kind: FailoverRules<string>["kind"], found: readonly Found[], attempts = found.length) {
  const tried: string[] = [];
  const checked: string[] = [];
  const discarded: string[] = [];
  const background: Promise<unknown>[] = [];
  const candidates = found.map(({ readiness = "ready", elsewhere = "none", isAlive = elsewhere === "none" }, index) => {
    const name = String.fromCharCode(97 + index);
    return {
      name,
      readiness: () => readiness,
      isResponding: () => found[index]?.isResponding ?? false,
      send: async () => {
        tried.push(name);
        return { result: name, elsewhere };
      },
      isAlive: async () => {
        checked.push(name);
        return isAlive;
      },
    };
  });
  const { result, by } = await fetchWithFailover(candidates, {
    kind,
    hasTime: () => tried.length < attempts,
    isResponse: (name) => found[name.charCodeAt(0) - 97]?.responds ?? true,
    discard: (unused) => discarded.push(unused),
    waitUntil: (work) => background.push(work),
  });
  expect(result).toBe(by);
  // An error page is retained until a better response comes, so a later failure may be discarded before it.
  expect(discarded.toSorted()).toEqual(tried.filter((name) => name !== by).sort());
  return { by, tried: tried.join(""), checked: checked.join(""), background: background.length };
}

describe("a safe request", () => {
  test.each<[string, readonly Found[], string]>([
    ["goes to the first origin", [{}, {}], "a"],
    ["goes on after a lost connection, a timeout or a chosen status", [{ elsewhere: "safe" }, {}], "ab"],
    ["skips an origin whose breaker is open", [{ readiness: "resting" }, {}, {}], "b"],
    ["does not wait for an origin whose pause is over", [{ readiness: "due" }, {}], "b"],
    ["is the probe if no origin works", [{ readiness: "resting" }, { readiness: "due" }], "b"],
    [
      "is refused by the first origin if all breakers are open",
      [{ readiness: "resting", elsewhere: "all" }, { readiness: "resting" }],
      "a",
    ],
    [
      "gets the last origin's failure if all fail",
      [{ elsewhere: "safe" }, { elsewhere: "all" }, { elsewhere: "safe" }],
      "abc",
    ],
  ])("%s", async (_, found, expected) => {
    expect((await send("safe", found)).tried).toBe(expected);
  });

  test("gets the error page of one origin if the others do not respond", async () => {
    const [page, silent] = [{ elsewhere: "safe" }, { elsewhere: "safe", responds: false }] as const;
    expect(await send("safe", [page, silent, silent])).toMatchObject({ tried: "abc", by: "a" });
    expect(await send("safe", [silent, page, silent])).toMatchObject({ tried: "abc", by: "b" });
    expect(await send("safe", [silent, silent])).toMatchObject({ tried: "ab", by: "b" });
  });

  test("goes to no other origin once its time is up", async () => {
    expect((await send("safe", [{ elsewhere: "safe" }, {}], 1)).tried).toBe("a");
  });
});

describe("a request that must not be repeated", () => {
  test("is sent once if it may have arrived", async () => {
    expect((await send("resendable", [{ elsewhere: "safe", isAlive: true }, {}])).tried).toBe("a");
    expect((await send("upload", [{ elsewhere: "safe", isAlive: true }, {}])).tried).toBe("a");
  });

  test("goes on if it was certainly not sent, but not with an upload, which can be read only once", async () => {
    expect((await send("resendable", [{ elsewhere: "all", isAlive: true }, {}])).tried).toBe("ab");
    expect((await send("upload", [{ elsewhere: "all", isAlive: true }, {}])).tried).toBe("a");
  });

  test("goes to the first origin that works at that moment", async () => {
    const found = [{ isAlive: false }, { readiness: "resting" }, {}] as const;
    expect(await send("upload", found)).toMatchObject({ tried: "c", checked: "ac" });
  });

  test("goes to the first origin if none responds to a check, as if there were only one", async () => {
    expect((await send("upload", [{ isAlive: false }, { isAlive: false }])).tried).toBe("a");
  });
});

describe("an origin that only sends error pages", () => {
  const page = { readiness: "resting", isResponding: true, elsewhere: "safe" } as const;
  const silent = { elsewhere: "safe", responds: false } as const;

  test.each<[string, readonly Found[], string]>([
    ["is skipped while another one works", [page, {}], "b"],
    ["is skipped if another one has an error page too", [page, { elsewhere: "safe" }], "b"],
    ["is contacted after the others have not responded", [page, silent, silent], "bca"],
    ["comes before one that does not respond", [{ ...silent, readiness: "due" }, page], "b"],
    ["is the only one contacted if all are like it", [page, page], "a"],
  ])("%s", async (_, found, tried) => {
    expect(await send("safe", found)).toMatchObject({ tried, by: tried.at(-1) });
  });

  test("gets an upload if no other one responds", async () => {
    expect((await send("upload", [{ ...silent, readiness: "resting" }, page])).tried).toBe("b");
  });
});

test("an origin whose pause is over is checked in the background, whatever the request", async () => {
  for (const kind of ["safe", "resendable", "upload"] as const) {
    expect(await send(kind, [{ readiness: "due", isAlive: false }, {}])).toMatchObject({ tried: "b", background: 1 });
  }
});

test("in any state, nothing is repeated that may have arrived, and a working origin is found", async () => {
  const state = fc.record({
    readiness: fc.constantFrom<Readiness>("ready", "due", "resting"),
    elsewhere: fc.constantFrom<Elsewhere>("all", "safe", "none"),
    isAlive: fc.boolean(),
    responds: fc.boolean(),
    isResponding: fc.boolean(),
  });
  const kinds = fc.constantFrom("safe", "resendable", "upload");
  await fc.assert(
    fc.property(kinds, fc.array(state, { minLength: 1, maxLength: 5 }), async (kind, found) => {
      const { tried, by } = await send(kind, found);
      const states = [...tried].map((name) => found[name.charCodeAt(0) - 97]);
      expect(new Set(tried).size).toBe(tried.length);
      for (const { elsewhere } of states.slice(0, -1) as Found[]) {
        expect(kind === "safe" ? ["all", "safe"] : kind === "resendable" ? ["all"] : []).toContain(elsewhere);
      }
      const works = found.some(({ readiness, elsewhere }) => readiness === "ready" && elsewhere === "none");
      if (kind === "safe" && works) expect(states.at(-1)?.elsewhere).toBe("none");
      if (states.at(-1)?.responds) expect(by).toBe(tried.at(-1));
    }),
  );
});
