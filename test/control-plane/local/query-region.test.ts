// The launcher's calls to a region never pass the environment's proxy, which would see the admin token.

import { setGlobalProxyFromEnv } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { queryDrained } from "../../../control-plane/local/query-region.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";

const portOf = async (respond) => (await serve(respond)).port;

test("a region is called directly, although the process has a proxy", async () => {
  const region = await portOf((_, response) => response.end('{"regions":[{"id":"weur","drained":true}]}'));
  const proxy = await portOf((_, response) => response.writeHead(502).end());
  onTestFinished(setGlobalProxyFromEnv({ http_proxy: `http://127.0.0.1:${proxy}` }));
  expect(await queryDrained(region, "secret")).toEqual(new Set(["weur"]));
});
