// What a collector gets of the request log and of traces, from one lasting isolate and from a new one for each request.
// Each isolate gathers its own batches, and only its next request retries a failed one.
// docs/reference/monitoring.md states that limit, under "When a receiver fails".

import { gunzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { page, WholeSite } from "./whole-site.node.ts";

const REQUESTS = 40;
const RECEIVERS = {
  requestLog: { to: "https://collector.test/logs" },
  traces: { to: "https://collector.test/v1/traces", percent: 100 },
};
const KINDS = [
  { name: "log lines", to: RECEIVERS.requestLog.to, metric: "meridian_log_lines_total" },
  { name: "traces", to: RECEIVERS.traces.to, metric: "meridian_traces_total" },
];

const PATHS = Array.from({ length: REQUESTS }, (_, second) => `/page-${second}`);

/** Sends a request each second. From the tenth second on, the collector asks for a pause of `pauseSeconds`. */
async function play(world: "one" | "new", { to, metric }: (typeof KINDS)[number], pauseSeconds: number) {
  const delivered: string[][] = [];
  const refused: string[][] = [];
  let pausesAt = Number.POSITIVE_INFINITY;
  const site = await WholeSite.start({
    world,
    config: { telemetry: RECEIVERS },
    async respond(request, { time }) {
      if (request.url !== to) return page();
      const isPaused = time.now >= pausesAt && time.now < pausesAt + 1_000 * pauseSeconds;
      const paths = `${gunzipSync(await request.arrayBuffer())}`.match(/\/page-\d+/g);
      if (paths !== null) (isPaused ? refused : delivered).push([...new Set(paths)]);
      return isPaused ? page("", { "retry-after": `${pauseSeconds}` }, 429) : Response.json({});
    },
  });
  const counted = async (delivery: string): Promise<number> => {
    const series = new RegExp(`^${metric}\\{.*delivery="${delivery}".*\\} (\\d+)$`, "gm");
    return [...(await site.text("/metrics")).matchAll(series)].reduce((sum, [, value]) => sum + Number(value), 0);
  };
  pausesAt = site.time.now + 10_000;
  const visits = await site.steadily(REQUESTS, 1_000, (second) => site.visit(PATHS[second]));
  expect(new Set(visits.map(({ status }) => status))).toEqual(new Set([200]));
  await site.pass(60_000);
  return { delivered, refused, dropped: await counted("dropped") };
}

const inOrder = (batches: string[][]): string[] => batches.flat().sort((a, b) => PATHS.indexOf(a) - PATHS.indexOf(b));

describe.each(KINDS)("$name", (kind) => {
  test("of new isolates all arrive once, each in a batch of its own", async () => {
    const { delivered } = await play("new", kind, 0);
    expect(inOrder(delivered)).toEqual(PATHS);
    expect(delivered).toHaveLength(REQUESTS);
  });

  test("of a lasting isolate all arrive once, in a few batches, despite the collector's pause", async () => {
    const { delivered, refused } = await play("one", kind, 10);
    expect(refused).toHaveLength(1);
    expect(inOrder(delivered)).toEqual(PATHS);
    expect(delivered.length).toBeLessThanOrEqual(REQUESTS / 5);
  });

  test("of new isolates are lost during the collector's pause, and only then, without being counted", async () => {
    const { delivered, refused, dropped } = await play("new", kind, 10);
    expect(refused).toHaveLength(10);
    expect(inOrder([...delivered, ...refused])).toEqual(PATHS);
    expect(dropped).toBe(0);
  });
});
