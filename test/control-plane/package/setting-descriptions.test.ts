// How the settings' comments reach the package's declarations. test/package/editor.test.ts asks a language server.

import { expect, test } from "vitest";
import { descriptionsIn, withDescriptions } from "../../../control-plane/package/setting-descriptions.ts";

const schemaNamed = (name: string): string => `const ${name} = z.strictObject({
  /**
   * The mode, which costs $1
   * a day.
   */
  mode: z.enum(["on"]),
  /** The limit. */
  limit: z.strictObject({ mode: z.int() }),
});`;

test("a member gets its own description or else its object's, and an enum's values get none", () => {
  const described = `declare const copy: z.ZodObject<{
    /** The mode, which costs $1 a day. */
    mode: z.ZodEnum<{
        on: "on";
    }>;
    /** The limit. */
    limit?: {
        /** The limit. */
        mode: number;
    } | {
        /** The limit. */
        other: number;
    };
}>;
declare const unrelated: {
    mode: string;
};`;
  const emitted = described.replaceAll(/^ *\/\*\*.*\n/gm, "");
  expect(withDescriptions(emitted, descriptionsIn([schemaNamed("a")]))).toBe(described);
});

test("two described objects with the same members are refused, because one would get the other's descriptions", () => {
  expect(() => descriptionsIn([schemaNamed("a"), schemaNamed("b")])).toThrow(
    "b has the same members as another schema (limit, mode)",
  );
});
