// What the probe of the Cache API concludes from what it reads back.

import { expect, test } from "vitest";
import { observeCache } from "../../../config/node/node-facts.worker.ts";

test.each<[string, (written: readonly string[]) => string | undefined, object]>([
  ["the last write", (written) => written.at(-1), { cacheApi: "works", cacheOverwrite: "at-once" }],
  ["the first write", (written) => written[0], { cacheApi: "works", cacheOverwrite: "late" }],
  ["nothing", () => undefined, { cacheApi: "fails" }],
])("a cache that returns %s is reported as such", async (_, read, facts) => {
  const written: string[] = [];
  const cache = {
    put: async (_key: unknown, response: Response) => void written.push(await response.text()),
    match: async () => (read(written) === undefined ? undefined : new Response(read(written))),
    delete: async () => true,
  };
  expect(await observeCache(cache, "https://site.test/key")).toEqual(facts);
});
