// The nodes of a deployment: an object that is bound to a jurisdiction never starts anywhere else, and a message
// reaches an object that restarts meanwhile.

import { expect, test } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { nodesOf, parseObjectName } from "../../../config/rpc/nodes.worker.ts";
import { compiledText } from "../../../config/version/compiled.ts";

const config = {
  origins: { shop: { url: "https://shop.example.com" } },
  regions: { weur: { jurisdiction: "eu" }, enam: {} },
  routes: [{ name: "all", origin: "shop" }],
};

/**
 * Sends a message to a shard of `region`. Returns the namespace in which each attempt found the object: "any", or the
 * jurisdiction's. `error`: the error that getting a jurisdiction throws. `resets`: how often the object restarts
 * meanwhile.
 */
async function namespacesOf(
  region: "weur" | "enam",
  { error = "", resets = 0, path = "/apply", init = {} as RequestInit } = {},
): Promise<string[]> {
  const found: string[] = [];
  const getByName = (name: string) => {
    found.push(name);
    const isReset = found.length <= resets;
    // A stub is unusable after an error, so it responds only once.
    return {
      fetch: async () => {
        if (isReset) throw Object.assign(new Error("its code was updated"), { durableObjectReset: true });
        return new Response("done");
      },
    };
  };
  const namespace = (name: string) => ({ getByName: () => getByName(name), jurisdiction });
  const jurisdiction = (name: string) => {
    if (error !== "") throw new Error(error);
    return namespace(name);
  };
  const env = { MERIDIAN_CONFIG: compiledText(config), SHARD: namespace("any") } as unknown as Environment;
  await nodesOf(env)
    .shard(region, 0)
    .fetch(`https://node${path}`, init)
    .catch(() => found.push("failed"));
  return found;
}

test("a region with a jurisdiction has its objects there, any other has them anywhere", async () => {
  expect(await namespacesOf("weur")).toEqual(["eu"]);
  expect(await namespacesOf("enam")).toEqual(["any"]);
});

test("only a runtime that has no jurisdictions at all, as in wrangler dev, does without", async () => {
  expect(await namespacesOf("weur", { error: "Jurisdiction restrictions are not implemented in workerd." })).toEqual([
    "any",
  ]);
  await expect(namespacesOf("weur", { error: "The jurisdiction eu is not available." })).rejects.toThrow(
    "not available",
  );
});

test("a new generation creates a region's shards anew, and keeps its hub and meter", () => {
  const names: string[] = [];
  const getByName = (name: string) => ({ fetch: async () => names.push(name) });
  const namesWith = (settings: object): string[] => {
    names.length = 0;
    const regions = { weur: settings };
    const env = { MERIDIAN_CONFIG: compiledText({ ...config, regions }) } as unknown as Environment;
    const nodes = nodesOf({ ...env, SHARD: { getByName }, HUB: { getByName }, METER: { getByName } } as never);
    for (const node of [nodes.shard("weur", 3), nodes.hub("weur"), nodes.meter("weur")])
      void node.fetch("https://node/");
    return names.splice(0);
  };
  expect(namesWith({})).toEqual(["shard:weur:3", "hub:weur", "meter:weur"]);
  expect(namesWith({ generation: 2 })).toEqual(["shard:weur:3:g2", "hub:weur", "meter:weur"]);
  expect(parseObjectName("shard:weur:3:g2")).toEqual({ region: "weur", index: 3 });
});

const stream = new ReadableStream();
test.each([
  ["a message is sent again to an object that restarts", {}, ["any", "any"]],
  ["once, and no more", { resets: 2 }, ["any", "any", "failed"]],
  ["a client's request is not, because it may have to arrive only once", { path: "/request" }, ["any", "failed"]],
  ["nor is a body that can be read only once", { init: { body: stream } }, ["any", "failed"]],
])("%s", async (_, given, expected) => {
  expect(await namespacesOf("enam", { resets: 1, ...given })).toEqual(expected);
});
