// Which settings of a stored version are reported as an earlier release's defaults. A user's own choice is not.

import { expect, test } from "vitest";
import { earlierDefaultsIn } from "../../../config/legacy/filled-versions.ts";
import { FILLED_VERSIONS } from "../../fixtures/filled-versions.ts";

type Release = keyof typeof FILLED_VERSIONS;

/** The names of the unsafe settings and of the others, if the user has written `own` in the route. */
function found(release: Release, own: object = {}): string[][] {
  const { origins, routes } = FILLED_VERSIONS[release];
  const all = earlierDefaultsIn({ origins, routes: routes.map((route) => ({ ...route, ...own })) });
  return [true, false].map((isUnsafe) => all.filter((one) => "risk" in one === isUnsafe).map((one) => one.setting));
}

const OUTDATED = ["websocket", "maxConcurrent", "queueTimeoutSeconds", "headerTimeoutSeconds", "idleTimeoutSeconds"];

test.each<[Release, string[], string[]]>([
  ["35d78f91", ["storeSetCookie", "targets"], OUTDATED],
  ["0.2.0", ["targets"], []],
  ["0.3.0", [], []],
  ["0.4.0", [], []],
])("a version of release %s has the unsafe defaults %j", (release, unsafe, others) => {
  expect(found(release)).toEqual([unsafe, others]);
});

test.each<[Release, object, string[]]>([
  ["35d78f91", { storeSetCookie: "always" }, ["targets"]],
  ["0.2.0", { storeSetCookie: "explicit" }, ["targets"]],
  ["0.4.0", { storeSetCookie: "explicit", targets: ["CDN-Cache-Control", "Surrogate-Control"] }, []],
])("what was not the default of release %s is the user's choice: %j", (release, own, unsafe) => {
  expect(found(release, own)[0]).toEqual(unsafe);
});

test("a route that stores nothing has no unsafe default", () => {
  expect(found("35d78f91", { mode: "bypass" })).toEqual([[], OUTDATED]);
});

test("a version that is stored as it was written has none, even if it selects the earlier behaviour", () => {
  const own = { mode: "cache", storeSetCookie: "explicit", websocket: false };
  const origins = { site: { url: "https://origin.example", queueTimeoutSeconds: 10 } };
  expect(earlierDefaultsIn({ origins, routes: [{ name: "all", origin: "site", ...own }] })).toEqual([]);
});
