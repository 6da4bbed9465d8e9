// Every limit is read by some code, and the page of limits has the code's values.

import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { usedLimits } from "./limit-rules.ts";
import { count, duration, LIMITS_PAGE, limitsPage, size } from "./limits-page.ts";
import { ROOT, readTree } from "./source-tree.ts";

describe("limits", () => {
  const object = (name: string): string => `export const ${name} = {\n  /** Two. */\n  a: 1,\n  b: 2,\n} as const;\n`;
  const limits = { path: "edge/a.ts", text: `${object("EDGE_LIMITS")}\n${object("SHARD_LIMITS")}` };

  test("are each read in the code", () => {
    expect(usedLimits(readTree(".ts", ".tsx"))).toEqual([]);
  });

  test("are detected if only a comment or a test names them, in each object of a file", () => {
    const code = { path: "edge/b.ts", text: "x = EDGE_LIMITS.a;\n// EDGE_LIMITS.b\nconst { b } = SHARD_LIMITS;" };
    expect(usedLimits([limits, code, { path: "test/a.test.ts", text: "EDGE_LIMITS.b" }])).toEqual([
      "edge/a.ts: no code reads EDGE_LIMITS.b",
      "edge/a.ts: no code reads SHARD_LIMITS.a",
    ]);
  });
});

describe("the page of limits", () => {
  test("has the values of the code (`npm run limits` writes it)", () => {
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
