// The warnings of `doctor` that no setting ends: a far origin, and a program that shares no pages.

import { expect, test } from "vitest";
import { configSchema } from "../../../config/schema/schema.ts";
import { checkDetours, checkSharedPages } from "../../../control-plane/doctor/help-checks.ts";
import { observedPage, visitWith } from "./observed-page.ts";

test.each([
  ["sam", { weur: {}, enam: {} }, "Ashburn adds about 116 ms"],
  ["sam", { weur: {}, sam: {} }, "Ashburn adds about 116 ms"],
  [{ latitude: 19, longitude: 72.8 }, { "apac-se": {} }, "Singapore adds about 60 ms"],
  ["apac", { weur: {} }, undefined],
  [undefined, { weur: {} }, undefined],
])("an origin at %j with the regions %j has the detour %j", (place, regions, words) => {
  const origins = { site: { url: "https://origin.test", place } };
  const config = configSchema.pick({ origins: true, regions: true }).parse({ origins, regions });
  expect(checkDetours(config).map(({ detail }) => detail)).toEqual(words ? [expect.stringContaining(words)] : []);
});

test.each([
  ["a session for each guest", ["OCSESSID"], "fwd=bypass", true],
  ["such a session, and hits by a hook", ["OCSESSID"], "hit", false],
  ["no cookie", [], "fwd=uri-miss", false],
])("a site with %s is pointed to the recipe only if it needs it", (_, names, status, isPointed) => {
  const visit = visitWith({
    body: "<p>",
    headers: { "content-type": "text/html", "cache-status": `meridian-shard;${status}` },
    cookies: new Map(names.map((name) => [name, "1"])),
  });
  const page = observedPage({ direct: [[visit], [visit]], through: [[visit], [visit]] });
  const results = checkSharedPages({ kind: "observed", urls: [page], routes: [page.plan.route], forms: [] });
  expect(results.map(({ advice }) => advice)).toEqual(isPointed ? [expect.stringContaining("own-code.md#")] : []);
});
