// Which failures let an edge contact the origin, and for which requests. test/deployed/fallback.test.ts runs the whole way.

import { expect, test } from "vitest";
import { ORIGIN_ERRORS } from "../../../config/runtime/explain/errors.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { fallbackOf, troubleOf } from "../../../edge/serve/fallback.ts";
import { CONFIG, ShardWorld } from "../../fixtures/shard-world.ts";

const { config } = new ShardWorld(CONFIG);

test("a challenge is a reason, but no other failure of an origin, and no limit that protects it", () => {
  const codes = [...Object.keys(ORIGIN_ERRORS), "too-many-fills", "too-many-waiting", "cut-off", "lost-on-the-way"];
  expect(codes.filter(troubleOf)).toEqual(["origin-challenged"]);
});

test.each([
  ["GET", undefined, "broken", true],
  ["POST", undefined, "broken", false],
  ["POST", undefined, "declined", true],
  ["POST", "a form", "declined", false],
  ["POST", "a form", "broken", false],
  ["POST", "a form", "unreached", true],
  ["GET", undefined, "challenged", true],
  ["POST", undefined, "challenged", false],
  ["POST", "a form", "challenged", false],
])("a %s with the body %s goes to the origin if its shard was %s: %s", (method, upload, trouble, goes) => {
  const serving = { admitted: { config, route: config.routes[0] }, method, upload, headers: new HeadersList() };
  expect(fallbackOf(serving, trouble) !== undefined).toBe(goes);
});
