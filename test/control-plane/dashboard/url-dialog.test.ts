// The URL dialog: for which visitor it speaks, and when its verdict is green.

import { expect, it } from "vitest";
import { EXAMPLES } from "../../../control-plane/api/examples.ts";
import { explanationSchema } from "../../../control-plane/api/observe/explanation.ts";
import { dialogVerdictOf } from "../../../control-plane/dashboard/dialog-verdict.ts";
import type { PageExplanation } from "../../../control-plane/dashboard/model.ts";

/** The explanation of a URL that only `holder` has cached, for a visitor whom apac serves. */
function cachedIn(holder: "weur" | "apac"): PageExplanation {
  const { regions, live = [], ...rest } = explanationSchema.parse(EXAMPLES.explanation);
  const [[nearest], [held]] = [regions, live];
  if (!nearest || !held) throw new Error("the example has no region");
  const liveIn = (region: typeof holder) =>
    ({ ...held, region, next: { ...held.next, outcome: region === holder ? "hit" : "miss" } }) as const;
  return { ...rest, regions: [{ ...nearest, region: "apac" }], live: [liveIn("weur"), liveIn("apac")] };
}

it("is green only if the visitor's own region has the very URL", () => {
  expect(dialogVerdictOf(cachedIn("apac"), "https://a/1", String).tone).toBe("good");
  expect(dialogVerdictOf(cachedIn("apac"), "https://a/1?", String).tone).toBe("unknown");
  expect(dialogVerdictOf(cachedIn("weur"), "https://a/1", String)).toMatchObject({
    tone: "warn",
    sentence: expect.stringContaining("this visitor's region, apac, has no hit"),
  });
});
