// A dead origin is noticed behind stale pages, and stays reported when its meter gets a new isolate.

import { expect, test } from "vitest";
import { page, WholeSite } from "./whole-site.node.ts";

test("a dead origin is reported after its meter has restarted, until it responds", async () => {
  let isDown = false;
  const respond = (): Response => {
    if (isDown) throw new Error("Network connection lost.");
    return page();
  };
  const site = await WholeSite.start({ world: "one", respond });
  const stats = () => site.text("/v1/stats");

  isDown = true;
  for (const path of ["/a", "/b", "/c"]) await site.get(path);
  await site.pass(600_000);
  site.deploy();
  expect(await stats()).toContain("failedSecondsAgo");

  isDown = false;
  await site.get("/a");
  await site.pass(120_000);
  site.deploy();
  expect(await stats()).not.toContain("failedSecondsAgo");
});

test("an origin that closes all connections opens its breaker within a minute, although stale pages hide it", async () => {
  let isDown = false;
  const respond = (): Response => {
    if (isDown) throw new Error("Network connection lost.");
    return new Response("tea", { headers: { "content-type": "text/html", "cache-control": "max-age=10" } });
  };
  const site = await WholeSite.start({ world: "one", respond });
  const visits = (count: number) => site.steadily(count, 2_000, (n) => site.visit(`/part${n % 5}/page`));
  await visits(20);
  isDown = true;
  expect((await visits(30)).filter(({ status }) => status !== 200)).toEqual([]);
  await site.pass(20_000);
  expect(await site.text("/metrics")).toMatch(/^meridian_origin_breaker_transitions_total\S*to="open"\S* [1-9]/m);
});

test.each([429, 503])(
  "visitors of a stale page wait for only one slow response after its fill got %i",
  async (status) => {
    let phase: "quick" | "refusing" | "slow" = "quick";
    const respond = async (_: Request, site: WholeSite): Promise<Response> => {
      if (phase === "refusing") return page("busy", { "cache-control": "no-store" }, status);
      if (phase === "slow") await site.wait(8_000);
      return page("tea", { "cache-control": "max-age=10" });
    };
    const site = await WholeSite.start({ world: "one", respond });
    await site.steadily(8, 2_000, () => site.visit("/tea"));
    await site.pass(8_000);
    phase = "refusing";
    expect((await site.get("/tea")).text).toBe("tea");
    phase = "slow";
    const visits = await site.steadily(3, 1_000, () => site.visit("/tea"));
    expect(Math.max(...visits.map(({ took }) => took))).toBeLessThan(9_000);
  },
);
