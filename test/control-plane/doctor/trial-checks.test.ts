// Which site `doctor` visits on the word of a trial's control API.

import { expect, test } from "vitest";
import { siteOfTrial } from "../../../control-plane/doctor/trial-checks.ts";

const API = "https://cdn-trial-control.team.workers.dev";
const SITE = "https://cdn-trial.team.workers.dev";

test("a trial names its own site", () => {
  expect(siteOfTrial({ site: SITE, boundOrigins: [] }, API)).toBe(SITE);
});

test.each([
  [API, "https://cdn-trial.other.workers.dev"],
  [API, `${SITE}.example.com`],
  [API, SITE.replace("https", "http")],
  ["https://control.example.com", "https://www.example.net"],
])("the control API at %s cannot direct a login's cookie to %s", (api, site) => {
  expect(siteOfTrial({ site, boundOrigins: [] }, api)).toBeUndefined();
});
