// What the probe of the Cache API concludes from what it reads back.

import { expect, test } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { observeCache, trialInfo } from "../../../config/rpc/node-info.worker.ts";
import { compiledText } from "../../../config/version/compiled.ts";

test.each<[string, (written: readonly string[]) => string | undefined, object]>([
  ["the last write", (written) => written.at(-1), { cacheApi: "works", cacheOverwrite: "at-once" }],
  ["the first write", (written) => written[0], { cacheApi: "works", cacheOverwrite: "late" }],
  ["nothing", () => undefined, { cacheApi: "fails" }],
])("a cache that returns %s is reported as such", async (_, read, expected) => {
  const written: string[] = [];
  const cache = {
    put: async (_key: unknown, response: Response) => void written.push(await response.text()),
    match: async () => (read(written) === undefined ? undefined : new Response(read(written))),
    delete: async () => true,
  };
  expect(await observeCache(cache, "https://site.test/key")).toEqual(expected);
});

test("a real deployment that has kept a trial's variable is no trial", () => {
  const config = compiledText({
    origins: { site: { url: "https://origin.test" } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "site" }],
  });
  const infoWith = (bindings: object) =>
    trialInfo({ MERIDIAN_CONFIG: config, MERIDIAN_TRIAL_SITE: "trial.test", ...bindings } as unknown as Environment);
  expect(infoWith({})).toBeUndefined();
  expect(infoWith({ MERIDIAN_TRIAL: {} })?.site).toBe("https://trial.test");
});
