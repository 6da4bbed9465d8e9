// Every setting has a comment, and is on the page of all settings.

import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { ROOT, readTree } from "../tidy/source-tree.ts";
import { SECTIONS, SETTINGS_PAGE, settingsPage } from "./settings-page.ts";

const file = (...lines: string[]) => [
  { path: "config/schema/a.ts", text: `export const a = {\n${lines.join("\n")}\n};\n` },
];
const page = (schema: z.ZodObject, ...lines: string[]): string =>
  settingsPage([{ title: "A", constant: "a", schema }], file(...lines));

describe("settings", () => {
  test("are all listed on one page (`npm run pages` writes it)", () => {
    expect(readFileSync(ROOT + SETTINGS_PAGE, "utf8")).toBe(settingsPage(SECTIONS, readTree(".ts")));
  });

  test("are listed with their values, default and comment", () => {
    const schema = z.strictObject({ b: z.enum(["x", "y"]).default("x"), c: z.int().min(1).max(2000) });
    const rows = page(schema, "  /** One\n   * or two. */", "  b: 1,", "  /** Three. */", "  c: 2,");
    expect(rows).toContain('| `b` | `"x"`, `"y"` | `"x"` | One or two. |\n| `c` | 1 to 2,000 | required | Three. |');
  });

  test("without bounds in the schema are listed without a range", () => {
    const rows = page(z.strictObject({ b: z.number() }), "  /** One. */", "  b: 1,");
    expect(rows).toContain("| `b` | number | required | One. |");
  });

  test("of an inner object are listed if they have comments", () => {
    const schema = z.strictObject({ b: z.strictObject({ c: z.string() }).optional() });
    const outer = ["  /** One. */", "  b: {"];
    expect(page(schema, ...outer, "    /** Two. */", "    c: 1,", "  }")).toContain(
      "| `b.c` | text | required | Two. |",
    );
    expect(page(schema, ...outer, "    c: 1,", "  }")).not.toContain("`b.c`");
  });

  test("without a comment are refused", () => {
    const schema = z.strictObject({ b: z.string(), c: z.string() });
    expect(() => page(schema, "  /** One. */", "  b: 1,", "  c: 2,")).toThrow("a.c has no comment");
    expect(() => page(schema, "  b: 1,", "  c: 2,")).toThrow("a has fields without a comment");
  });
});
