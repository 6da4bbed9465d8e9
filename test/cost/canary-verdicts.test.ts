// How often the deployed script's canary is right on generated sites. No rule that counts statuses is always right on
// quiet sites, so the test bounds the rates. It prints them for docs/internals/measurements.md.

import { expect, test } from "vitest";
import { canaryOf, type Result } from "./generated-canaries.node.ts";

const SITES = 100;
const MAX_WRONG_SHARE = 0.3;

const listed = (results: readonly Result[]): string =>
  results.map(({ seed, version, region, reason }) => `seed ${seed}, ${version} in ${region}: ${reason}`).join("\n");

test("a canary passes most good versions, stops most bad ones, and passes none that breaks most pages", async () => {
  const results: Result[] = [];
  for (let seed = 1; seed <= SITES; seed++) results.push(await canaryOf(seed));
  const good = results.filter(({ quality, hasTraffic }) => quality === "good" && hasTraffic);
  const bad = results.filter(({ quality }) => quality !== "good");
  const [failed, passed] = [good.filter(({ hasPassed }) => !hasPassed), bad.filter(({ hasPassed }) => hasPassed)];
  process.stdout.write(
    `${failed.length} of ${good.length} good versions failed, and ${passed.length} of ${bad.length} bad ones passed.\n`,
  );

  expect(failed.length / good.length, listed(failed)).toBeLessThanOrEqual(MAX_WRONG_SHARE);
  expect(passed.length / bad.length, listed(passed)).toBeLessThanOrEqual(MAX_WRONG_SHARE);
  expect(listed(passed.filter(({ quality }) => quality === "ruinous"))).toBe("");
});
