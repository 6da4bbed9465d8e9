// The warning for URLs that look like patterns, in purges and in dry runs.

import { describe, expect, test } from "vitest";
import { Deployment } from "../deployment.ts";

const SITE = "https://shop.example";

describe.each([false, true])("with dryRun: %s", (dryRun) => {
  async function warningsFor(paths: readonly string[]): Promise<unknown> {
    const world = await Deployment.start();
    const response = await world.purge({ urls: paths.map((path) => SITE + path), dryRun });
    expect(response.status).toBe(200);
    return ((await response.json()) as { warnings?: unknown }).warnings;
  }

  test.each([
    [["/app*"], `prefix ${SITE}/,`],
    [["/app?*"], `prefix ${SITE}/app,`],
    [["/img/*.png"], `prefix ${SITE}/img/,`],
    [["/a", "/b*", "/c*", "/d*"], `${SITE}/b* and 2 more`],
  ])("%j is accepted with one warning", async (paths, said) => {
    expect(await warningsFor(paths)).toEqual([{ code: "literal-asterisk", detail: expect.stringContaining(said) }]);
  });

  test("an asterisk that is escaped, or a parameter's value, gets no warning", async () => {
    expect(await warningsFor(["/app%2A", "/app?%2A", "/search?q=*"])).toBeUndefined();
  });
});
