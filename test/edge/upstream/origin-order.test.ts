// The order in which a site's origins are tried: the same for equal keys, by weight over many, backups last.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import type { Origin } from "../../../config/schema/schema.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { orderKey, originOrder } from "../../../edge/upstream/origin-order.ts";

const url = "https://o.example";
const configOf = (group: Partial<Origin>) => ({ origins: { a: originSchema.parse({ url, ...group }) } });
const KEYS = Array.from({ length: 10_000 }, (_, index) => `/page/${index}`);

test("an origin without others is alone, and backups follow in their order", () => {
  expect(originOrder("a", configOf({}), "k")).toEqual(["a"]);
  expect(originOrder("a", configOf({ backups: ["c", "b"] }), "k")).toEqual(["a", "c", "b"]);
});

test("origins that share requests get their weights' shares of all keys, and one of weight 0 gets none", () => {
  const config = configOf({ balance: { a: 3, b: 1, c: 0 }, backups: ["d"] });
  const first = KEYS.filter((key) => originOrder("a", config, key)[0] === "a").length / KEYS.length;
  expect(first).toBeGreaterThan(0.73);
  expect(first).toBeLessThan(0.77);
  for (const key of KEYS.slice(0, 100)) {
    const order = originOrder("a", config, key);
    expect([order.slice(0, 2).sort(), order.slice(2)]).toEqual([["a", "b"], ["d"]]);
  }
});

test("without one origin, all keys of the others stay where they are", async () => {
  const weight = fc.integer({ min: 1, max: 100 });
  await fc.assert(
    fc.property(fc.string(), fc.tuple(weight, weight, weight), (key, [a, b, c]) => {
      const all = originOrder("a", configOf({ balance: { a, b, c } }), key);
      const fewer = originOrder("a", configOf({ balance: { a, b } }), key);
      expect(all.filter((name) => name !== "c")).toEqual(fewer);
    }),
  );
});

describe("what selects the origin", () => {
  const request = (cookie: string, address: string, passes: boolean) => ({
    headers: HeadersList.from([["cookie", cookie]]),
    keyed: { url: "", key: "the key", forwardPath: "/" },
    context: { passes, requestId: "the id", client: { scheme: "https", host: "h", address } } as never,
  });

  test("is the object for a fill that clients share", () => {
    for (const sticky of [undefined, "client", { cookie: "s" }] as const) {
      expect(orderKey(request("s=1", "192.0.2.1", false), sticky)).toBe("the key");
    }
  });

  test.each([
    [undefined, "the id"],
    ["client", "2001:db8::/64"],
    [{ cookie: "s" }, "1"],
    [{ cookie: "other" }, "the id"],
  ] as const)("is for one client's own request, sticky by %j, %s", (sticky, expected) => {
    expect(orderKey(request("t=0; s=1; s=2", "2001:db8::7", true), sticky)).toBe(expected);
    expect(orderKey({ ...request("t=0; s=1", "2001:db8::7", false), isOwn: true }, sticky)).toBe(expected);
  });
});
