// The report and the count of request fields that an origin varies on but does not receive.

import { expect, test } from "vitest";
import { Tally } from "../../../config/metrics/tally.ts";
import { millis } from "../../../config/units.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { RequestSums } from "../../../edge/observe/count.ts";
import { WithheldNews } from "../../../edge/observe/withheld-news.ts";

test("a field is new once per route, and counted every time", () => {
  const news = new WithheldNews();
  expect(news.of("pages", ["next-url", "rsc"])).toEqual({ counted: ["next-url", "rsc"], news: ["next-url", "rsc"] });
  expect(news.of("pages", ["rsc"])).toEqual({ counted: ["rsc"], news: [] });
  expect(news.of("images", ["rsc"])).toEqual({ counted: ["rsc"], news: ["rsc"] });
});

test("an origin that names more and more fields creates no more series", () => {
  const news = new WithheldNews();
  const names = Array.from({ length: 3 * EDGE_LIMITS.withheldFields }, (_, index) => `x-${index}`);
  const counted = new Set(names.flatMap((name) => news.of("pages", [name]).counted));
  expect(counted.size).toBe(EDGE_LIMITS.withheldFields + 1);
  expect(counted).toContain("other");
  expect(news.of("pages", ["x-0", ...names.slice(-3)])).toEqual({ counted: ["x-0", "other"], news: [] });
});

test("each field of a request is counted by route and name", () => {
  const tally = new Tally("test", "weur");
  const answered = { outcome: "miss", by: "origin" } as const;
  const bytes = 0;
  const counted = { route: "pages", status: 200, answered, bytes, took: millis(1), withheld: ["next-url", "rsc"] };
  new RequestSums(tally).add(counted);
  expect(tally.takeDeltas()?.deltas.counters).toMatchObject({
    "meridian_vary_withheld_total|pages|next-url": 1,
    "meridian_vary_withheld_total|pages|rsc": 1,
  });
});
