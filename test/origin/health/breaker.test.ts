// The breaker: when it opens, which requests test the origin, and which results count.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { type Approval, BREAKER_RUN_MILLIS, Breaker, isFailureStatus, partOf } from "../../../origin/health/breaker.ts";

const at = (time: number) => epochMillis(time);
const breakerOf = (failures: number) => new Breaker({ failures, openFor: millis(1000) });

function approval(breaker: Breaker, time: number): Approval {
  const decision = breaker.acquire(at(time));
  if (decision.kind === "open") throw new Error("expected an approval");
  return decision;
}
const fail = (breaker: Breaker, time: number) => breaker.recordResult(approval(breaker, time), "failure", at(time));

const failAt = (breaker: Breaker, time: number, part: string) =>
  breaker.recordResult(approval(breaker, time), "failure", at(time), part);

describe("one failing page", () => {
  test("never opens the breaker, however often it is requested", () => {
    const breaker = breakerOf(10);
    for (let count = 0; count < 1_000; count += 1) failAt(breaker, count, "broken");
    for (let count = 0; count < 1_000; count += 1) failAt(breaker, count, count % 2 === 0 ? "broken" : "other");
    expect(breaker.state).toBe("closed");
  });

  test("counts once a third part of the site fails in the same run", () => {
    const breaker = breakerOf(4);
    for (const part of ["a", "a", "a", "b", "b"]) expect(failAt(breaker, 0, part)).toBe("unchanged");
    expect(failAt(breaker, 0, "c")).toBe("opened");
  });

  test("is forgotten after the success of any other", () => {
    const breaker = breakerOf(3);
    for (const part of ["a", "b", "a", "b"]) failAt(breaker, 0, part);
    breaker.recordResult(approval(breaker, 0), "success", at(0));
    expect(failAt(breaker, 0, "c")).toBe("unchanged");
  });

  test("does not add up over hours", () => {
    const breaker = breakerOf(3);
    failAt(breaker, 0, "a");
    failAt(breaker, BREAKER_RUN_MILLIS, "b");
    expect(failAt(breaker, 2 * BREAKER_RUN_MILLIS + 1, "c")).toBe("unchanged");
    failAt(breaker, 2 * BREAKER_RUN_MILLIS + 1, "b");
    expect(failAt(breaker, 3 * BREAKER_RUN_MILLIS + 1, "a")).toBe("opened");
  });

  test("alone opens it if the connection itself failed", () => {
    const breaker = breakerOf(3);
    failAt(breaker, 0, "a");
    failAt(breaker, 0, "a");
    expect(fail(breaker, 0)).toBe("opened");
  });
});

test.each([
  ["origin", "/a/b?c", undefined],
  ["section", "/a/b?c=/d", "a"],
  ["section", "/?a/b", ""],
  ["section", "/a?b/c", "a"],
  ["path", "/a/b?c", "/a/b"],
] as const)("a failure of evidence %s at %s has the part %s", (evidence, path, part) => {
  expect(partOf(evidence, path)).toBe(part);
});

describe("a breaker", () => {
  test("opens at the last of the consecutive failures and not before", () => {
    const breaker = breakerOf(3);
    expect([fail(breaker, 0), fail(breaker, 0)]).toEqual(["unchanged", "unchanged"]);
    expect(breaker.state).toBe("closed");
    expect(fail(breaker, 0)).toBe("opened");
    expect(breaker.acquire(at(1))).toEqual({ kind: "open", retryIn: 999 });
  });

  test("starts counting again after a success", () => {
    const breaker = breakerOf(2);
    fail(breaker, 0);
    breaker.recordResult(approval(breaker, 0), "success", at(0));
    expect(fail(breaker, 0)).toBe("unchanged");
    expect(fail(breaker, 0)).toBe("opened");
  });

  test("counts a cancelled request neither as a failure nor as a success", () => {
    const breaker = breakerOf(2);
    fail(breaker, 0);
    breaker.recordResult(approval(breaker, 0), "abandoned", at(0));
    expect(fail(breaker, 0)).toBe("opened");
  });

  test("lets one probe through after its pause, and another if that takes as long as a poll", () => {
    const breaker = breakerOf(1);
    fail(breaker, 0);
    expect(breaker.acquire(at(999)).kind).toBe("open");
    expect(breaker.acquire(at(1000)).kind).toBe("approval");
    expect(breaker.acquire(at(1000))).toEqual({ kind: "open", retryIn: 0 });
    expect([2999, 3000, 3000].map((time) => breaker.acquire(at(time)).kind)).toEqual(["open", "approval", "open"]);
  });

  test("closes when the probe succeeds and stays open for the whole time again when it fails", () => {
    const breaker = breakerOf(1);
    fail(breaker, 0);
    expect(breaker.recordResult(approval(breaker, 1000), "failure", at(1200))).toBe("opened");
    expect(breaker.acquire(at(2199)).kind).toBe("open");
    breaker.recordResult(approval(breaker, 2200), "success", at(2300));
    expect(breaker.state).toBe("closed");
  });

  test("opens although checks pass between the failures of pages", () => {
    const breaker = breakerOf(3);
    for (const part of ["a", "b"]) {
      failAt(breaker, 0, part);
      breaker.recordResult(approval(breaker, 0), "checked", at(0));
    }
    expect(failAt(breaker, 0, "c")).toBe("opened");
  });

  test("opens at the next failure if only a check has closed it, and as usual after a success", () => {
    const breaker = breakerOf(3);
    for (const part of ["a", "b", "c"]) failAt(breaker, 0, part);
    expect(breaker.recordResult(approval(breaker, 1000), "checked", at(1000))).toBe("closed");
    expect(failAt(breaker, 1000, "a")).toBe("opened");
    breaker.recordResult(approval(breaker, 2000), "checked", at(2000));
    breaker.recordResult(approval(breaker, 2000), "success", at(2000));
    expect(failAt(breaker, 2000, "a")).toBe("unchanged");
  });

  test("starts counting again after a check if the connection had failed", () => {
    const breaker = breakerOf(2);
    fail(breaker, 0);
    breaker.recordResult(approval(breaker, 0), "checked", at(0));
    expect(fail(breaker, 0)).toBe("unchanged");
    expect(fail(breaker, 0)).toBe("opened");
    breaker.recordResult(approval(breaker, 1000), "checked", at(1000));
    expect(fail(breaker, 1000)).toBe("unchanged");
  });

  test("lets the next request probe at once when a probe is cancelled", () => {
    const breaker = breakerOf(1);
    fail(breaker, 0);
    breaker.recordResult(approval(breaker, 1000), "abandoned", at(1001));
    expect(breaker.acquire(at(1001)).kind).toBe("approval");
  });

  test("ignores the late result of a request from before it opened", () => {
    const breaker = breakerOf(1);
    const slow = approval(breaker, 0);
    const slower = approval(breaker, 0);
    fail(breaker, 0);
    expect(breaker.recordResult(slow, "success", at(10))).toBe("unchanged");
    expect(breaker.state).toBe("open");
    const probe = approval(breaker, 1000);
    breaker.recordResult(slower, "failure", at(1001));
    expect(breaker.state).toBe("half-open");
    breaker.recordResult(probe, "success", at(1002));
    expect(breaker.state).toBe("closed");
  });

  test("never announces a longer wait than its open time, even if the clock is set back", () => {
    const breaker = breakerOf(1);
    fail(breaker, 100_000);
    expect(breaker.acquire(at(0))).toEqual({ kind: "open", retryIn: 1000 });
  });

  test("has at most one probe in flight and recovers with the origin, in any sequence", async () => {
    const action = fc.record({
      kind: fc.constantFrom("ask", "recordResult"),
      pass: fc.nat(600),
      result: fc.constantFrom("success" as const, "failure" as const, "abandoned" as const),
    });
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 3 }), fc.array(action, { maxLength: 100 }), (failures, history) => {
        const breaker = breakerOf(failures);
        const approvals: Approval[] = [];
        let probes = 0;
        let now = 0;
        for (const { kind, pass, result } of history) {
          now += pass;
          if (kind === "ask") {
            const before = breaker.state;
            const decision = breaker.acquire(at(now));
            if (decision.kind !== "approval") continue;
            if (before !== "closed") probes += 1;
            expect(probes).toBeLessThanOrEqual(1);
            approvals.push(decision);
          } else {
            const settled = approvals.shift();
            if (settled === undefined) continue;
            const before = breaker.state;
            breaker.recordResult(settled, result, at(now));
            if (before === "half-open" && breaker.state !== "half-open") probes = 0;
          }
        }
        for (const left of approvals) breaker.recordResult(left, "abandoned", at(now));
        // The origin works again: a request passes within one open period, and its success closes the breaker.
        breaker.recordResult(approval(breaker, now + 1000), "success", at(now + 1000));
        expect(breaker.state).toBe("closed");
      }),
    );
  });
});

test.each([
  [499, false],
  [500, false],
  [501, false],
  [502, true],
  [503, true],
  [504, true],
  [505, false],
  [200, false],
])("a response with status %d counts as a failure of the origin: %s", (status, expected) => {
  expect(isFailureStatus(status)).toBe(expected);
});
