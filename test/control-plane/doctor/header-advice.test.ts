// When the doctor blames User-Agent for a response that differs.

import { expect, test } from "vitest";
import { routeSchema } from "../../../config/schema/schema.ts";
import { neededHeaders } from "../../../control-plane/doctor/site/header-advice.ts";
import type { ObservedUrl } from "../../../control-plane/doctor/site/observation.ts";

test.each([
  ["is blamed if Vary does not name it", "Accept-Encoding", false, ["user-agent"]],
  ["is not blamed if Vary makes it select a variant", "User-Agent", false, undefined],
  ["is blamed despite Vary if key.device stands for it", "User-Agent", true, ["user-agent"]],
])("User-Agent %s", (_, vary, device, needed) => {
  const usual = { status: 200, headers: { vary }, setCookies: [], body: "computer", isWhole: true };
  const observed = {
    plan: { route: routeSchema.parse({ name: "all", origin: "site", key: { device } }) },
    direct: [[usual, usual], []],
    varied: [{ header: "User-Agent", value: "iPhone", response: { ...usual, body: "phone" } }],
  } as unknown as ObservedUrl;
  expect(neededHeaders(observed, ({ body }) => body)).toEqual(needed);
});
