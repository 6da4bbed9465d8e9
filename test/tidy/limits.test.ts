// Every limit is read by some code, and the page of limits has the code's values.

import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { count, duration, LIMITS_PAGE, limitsPage, size } from "../manual/limits-page.ts";
import { existingLimits, usedLimits } from "./limit-rules.ts";
import { ROOT, readTree } from "./source-tree.ts";

describe("limits", () => {
  const object = (name: string): string => `export const ${name} = {\n  /** Two. */\n  a: 1,\n  b: 2,\n} as const;\n`;
  const limits = { path: "edge/limits.ts", text: `${object("EDGE_LIMITS")}\n${object("SHARD_LIMITS")}` };

  test("are each read in the code", () => {
    expect(usedLimits(readTree(".ts", ".tsx"))).toEqual([]);
  });

  test("are detected if only a comment or a test names them, in each object of a file", () => {
    const code = { path: "edge/b.ts", text: "x = EDGE_LIMITS.a;\n// EDGE_LIMITS.b\nconst { b } = SHARD_LIMITS;" };
    expect(usedLimits([limits, code, { path: "test/a.test.ts", text: "EDGE_LIMITS.b" }])).toEqual([
      "edge/limits.ts: no code reads EDGE_LIMITS.b",
      "edge/limits.ts: no code reads SHARD_LIMITS.a",
    ]);
  });

  test("are detected if they are constants that only a test reads", () => {
    const code = { path: "edge/b.ts", text: "export const READ = 1;\nexport const UNREAD = 2;\nx = READ;" };
    expect(usedLimits([code, { path: "test/a.test.ts", text: "UNREAD" }])).toEqual(["edge/b.ts: no code reads UNREAD"]);
  });

  test("exist wherever they are named", () => {
    expect(existingLimits(readTree(".ts", ".tsx"))).toEqual([]);
  });

  test("are detected if a test reads, replaces or imports one that has moved", () => {
    const text = [
      'import { EDGE_LIMITS, MOVED } from "../edge/limits.ts";',
      "x = EDGE_LIMITS.a + EDGE_LIMITS.c;",
      "Object.assign(EDGE_LIMITS, { b: 1, d: 2 });",
    ].join("\n");
    expect(existingLimits([limits, { path: "test/a.test.ts", text }])).toEqual([
      "test/a.test.ts: EDGE_LIMITS.c does not exist",
      "test/a.test.ts: EDGE_LIMITS.d does not exist",
      "test/a.test.ts: MOVED does not exist",
    ]);
  });
});

describe("the page of limits", () => {
  test("has the values of the code (`npm run pages` writes it)", () => {
    expect(readFileSync(ROOT + LIMITS_PAGE, "utf8")).toBe(limitsPage());
  });

  test("gives each value exactly, in the largest unit that fits", () => {
    expect([5_000, 65_536, 8_388_608].map(size)).toEqual(["5,000 bytes", "64 KiB", "8 MiB"]);
    expect([250, 1_000, 100_000, 600_000, 86_400_000].map(duration)).toEqual([
      "250 milliseconds",
      "1 second",
      "100 seconds",
      "10 minutes",
      "1 day",
    ]);
  });

  test.each([count, size, duration])("is not written if a limit has been renamed or removed (%#)", (format) => {
    expect(() => format(undefined as never)).toThrow("no longer exists");
  });
});
