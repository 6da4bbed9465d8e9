// The URL dialog: for which visitor it speaks, and when its verdict is green.

import { expect, it } from "vitest";
import { EXAMPLES } from "../../../control-plane/api/examples.ts";
import { explanationSchema } from "../../../control-plane/api/observe/explanation.ts";
import { dialogVerdictOf, visitorTextOf } from "../../../control-plane/dashboard/dialog-verdict.ts";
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
    sentence: expect.stringContaining("But apac, which serves a visitor in JP, has no hit"),
  });
});

const coordinates = { latitude: 35.68, longitude: 139.69 };

it("warns of no region if the visitor's place is unknown, and says which one it assumes", () => {
  const found = { ...cachedIn("weur"), client: { coordinates, source: "region" } };
  expect(dialogVerdictOf(found, "https://a/1", String)).toEqual({
    tone: "good",
    sentence: expect.stringMatching(/^Cached in weur: fresh for another \d+\.$/),
  });
  expect(visitorTextOf(found)).toContain("The visitor's place is unknown, so apac is assumed.");
});

it("names the browser that it assumes, and a place without a country by its coordinates", () => {
  expect(visitorTextOf({ ...cachedIn("weur"), client: { coordinates, source: "meridian-from" } })).toBe(
    "This is for a browser without cookies that, unlike plain curl, sends Accept-Encoding. apac serves a visitor at 35.68,139.69.",
  );
});
