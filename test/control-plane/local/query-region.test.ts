// The launcher's calls to a region never pass the environment's proxy, which would see the admin token.

import { once } from "node:events";
import { createServer, setGlobalProxyFromEnv } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { queryDrained } from "../../../control-plane/local/query-region.node.ts";

async function portOf(respond) {
  const server = createServer(respond).listen(0, "127.0.0.1");
  onTestFinished(() => server.close());
  await once(server, "listening");
  return server.address().port;
}

test("a region is called directly, although the process has a proxy", async () => {
  const region = await portOf((_, response) => response.end('{"regions":[{"id":"weur","drained":true}]}'));
  const proxy = await portOf((_, response) => response.writeHead(502).end());
  onTestFinished(setGlobalProxyFromEnv({ http_proxy: `http://127.0.0.1:${proxy}` }));
  expect(await queryDrained(region, "secret")).toEqual(new Set(["weur"]));
});
