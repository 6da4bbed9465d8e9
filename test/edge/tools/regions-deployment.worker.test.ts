// A new edge among objects that have not restarted yet.

import { expect, test } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { deploymentOf } from "../../../config/rpc/node-info.worker.ts";
import { compiledText } from "../../../config/version/compiled.ts";
import { matchOfRegions } from "../../../edge/tools/regions-deployment.worker.ts";

const MERIDIAN_CONFIG = compiledText({
  origins: { site: { url: "https://site.test" }, blog: { url: "https://blog.test" } },
  regions: { weur: { shards: 1 }, enam: { shards: 1 } },
  routes: [
    { name: "blog", origin: "blog", match: { paths: ["/blog/*"] } },
    { name: "all", origin: "site" },
  ],
});

function withObjects(respond: (name: string, request: Request) => Response): Environment {
  const objects = {
    getByName: (name: string) => ({
      fetch: async (url: string, init: RequestInit) => respond(name, new Request(url, init)),
    }),
  };
  return { MERIDIAN_CONFIG, VERSION: { id: "new" }, SHARD: objects, HUB: objects } as unknown as Environment;
}

test("the check names a daily limit that stops the objects", async () => {
  const env = withObjects(() => {
    throw new Error("Exceeded allowed duration in Durable Objects free tier.");
  });
  expect(await matchOfRegions(env)).toBe("object-duration");
});

test.each([
  ["no node", 200, "same"],
  ["hub:enam", 200, "regions-behind"],
  ["shard:enam:2", 200, "regions-behind"],
  ["shard:weur:1", 500, "regions-silent"],
])("if %s returns %i without the new version, the check gets %s", async (node, status, match) => {
  const env: Environment = withObjects((name) =>
    name === node
      ? Response.json({ deployment: "old" }, { status })
      : Response.json({ deployment: deploymentOf(env), shards: 3 }),
  );
  expect(await matchOfRegions(env)).toBe(match);
});
