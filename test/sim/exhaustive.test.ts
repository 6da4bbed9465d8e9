// Small cases in every distinct order of events: races between purges and fills, and leases. This is no sample: if
// nothing is found, these cases are correct. The cases catch mutants (mutants.test.ts), so their checks work. A toy whose
// orders can be counted by hand shows that the search is complete.

import { afterAll, describe, expect, test } from "vitest";
import { CASES } from "./cases.ts";
import type { Finding } from "./findings.ts";
import { type Case, explore, Pending } from "./interleavings.ts";
import { Runner } from "./runner.node.ts";

describe("no order of events breaks the guarantee, or leaves a request without a response", () => {
  const runner = new Runner();
  afterAll(() => runner.close());

  test.each(CASES)("$name", async (small) => {
    const { orders, failed } = await runner.orders(small);
    expect(failed).toBeUndefined();
    expect(orders).toBeGreaterThan(40);
  });
});

/** Three events at the given nodes. Their result is the order of events at each node. */
function toy(nodes: readonly string[], seen: Set<string>): () => Promise<Case> {
  return async () => {
    const pending = new Pending();
    const done: string[] = [];
    nodes.forEach((node, index) => {
      pending.add(node, () => void done.push(`${node}${index}`));
    });
    const check = (): readonly Finding[] => {
      seen.add([...done].sort((a, b) => (a < b ? -1 : 1)).join() + done.join());
      return [];
    };
    return { pending, check };
  };
}

describe("the search", () => {
  test("tries every order at one node", async () => {
    const seen = new Set<string>();
    expect(await explore(toy(["a", "a", "a"], seen), 100)).toEqual({ orders: 6, failed: undefined });
    expect(seen.size).toBe(6);
  });

  test("tries one of two equivalent orders at independent nodes", async () => {
    expect((await explore(toy(["a", "b", "c"], new Set()), 100)).orders).toBe(1);
    expect((await explore(toy(["a", "a", "b"], new Set()), 100)).orders).toBe(2);
  });

  const WRONG: Finding = { check: "older-than-purge", detail: "wrong" };
  const failing = async (): Promise<Case> => {
    const pending = new Pending();
    const done: number[] = [];
    for (const index of [0, 1, 2]) pending.add("a", () => void done.push(index));
    return { pending, check: () => (done.join() === "2,0,1" ? [WRONG] : []) };
  };

  test("reports the order that failed, and always completes", async () => {
    expect((await explore(failing, 100)).failed).toEqual({ ...WRONG, order: ["/2", "/0", "/1"] });
    await expect(explore(toy(["a", "a", "a"], new Set()), 3)).rejects.toThrow("more than 3 orders");
  });

  test("for one check ignores the findings of the others", async () => {
    expect(await explore(failing, 100, "old-after-complete")).toEqual({ orders: 6, failed: undefined });
  });
});
