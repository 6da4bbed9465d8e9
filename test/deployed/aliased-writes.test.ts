// A CMS whose base URL is an alias names the pages that a write has changed. The deployed script runs on virtual time.

import { describe, expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { SlowSite } from "./slow-site.node.ts";

const start = await scriptOf();
const aliases = { "www.site.test": "site.test", "www.other.test": "other.test" };

describe.each([
  ["an edge", {}],
  ["a shard", { residency: ["enam"] }],
])("a write that %s forwards", (_, route) => {
  test.each(["location", "content-location", "x-cache-invalidate"])(
    "clears the page that its %s names by the site's alias, but not by another site's",
    async (header) => {
      let [body, named] = ["old", ""];
      const pageAt = (_, { method }) => (method === "POST" ? { status: 201, headers: { [header]: named } } : { body });
      const site = await SlowSite.start(start, { route, pageAt });
      site.deploy({ aliases });
      const read = async () => (await site.until(site.visit("/a", { isolate: 1, headers: navigationHeaders(0) }))).text;
      const readAfterWrite = async (url) => {
        named = url;
        await site.until(site.visit("/form", { isolate: 1, method: "POST" }));
        await site.pass(5_000);
        return read();
      };
      for (let visit = 0; visit < 3; visit++) await read();
      body = "new";
      expect(await readAfterWrite("https://www.other.test/a")).toBe("old");
      expect(await readAfterWrite("https://www.site.test/a")).toBe("new");
    },
  );
});
