// The deployed script on virtual time, while a deployment has put a header into the key of only some nodes. The clients
// are in Amsterdam, and the shield in Virginia. The simulator has all other orders (test/sim/changed-keys.ts).

import { beforeAll, expect, test } from "vitest";
import { compiledText } from "../../config/version/compiled.ts";
import { type StartIsolate, scriptOf } from "../cost/isolate.node.ts";
import { SlowSite } from "./slow-site.node.ts";

let start: StartIsolate;
beforeAll(async () => {
  start = await scriptOf();
});

/** A site in which only the objects of one region have X-Tenant in their key. */
function keyedIn(keyed: string): SlowSite {
  const pageAt = (_, { headers }) => ({ body: headers.get("x-tenant") ?? "guest" });
  const site = new SlowSite(start, { pageAt });
  const routes = [{ name: "all", origin: "site", key: { headers: ["X-Tenant"] } }];
  const deployed = { MERIDIAN_CONFIG: compiledText({ ...site.platform.parts.config, routes }) };
  site.bind((place) => (place === keyed ? deployed : {}));
  return site;
}

test.each([
  ["shard", "weur", "ann"],
  ["shield", "enam", "guest"],
])("if only the %s has the key, hits continue and no guest gets a tenant's page", async (_, region, text) => {
  const site = keyedIn(region);
  const visit = (headers = {}) => site.until(site.visit("/me", { from: "AMS", headers }));
  for (let turn = 0; turn < 4; turn++) {
    await site.pass(2_000);
    await visit({ "x-tenant": "ann" });
  }
  expect(await visit({ "x-tenant": "ann" })).toMatchObject({ text, cacheStatus: expect.stringContaining(";hit") });
  expect(await visit()).toMatchObject({ status: 200, text: "guest" });
});
