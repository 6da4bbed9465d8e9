// Who is paged when the origin of an uncached site fails. Each request gets a new isolate, so no breaker opens. The
// deployed script's own metrics are scraped once a minute, and real promtool runs the shipped alerts on them.

import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { findPrometheus } from "../../control-plane/monitoring/programs.node.ts";
import { temporaryFolder } from "../fixtures/scoped.node.ts";
import { hang, page, WholeSite } from "./whole-site.node.ts";

const promtool = findPrometheus("promtool");
const RULES = fileURLToPath(new URL("../../control-plane/monitoring/alerts.yaml", import.meta.url));
const MINUTES = 10;
const ORIGIN = { url: "https://origin.test", place: "enam" };

interface Outage {
  readonly origins?: object;
  /** From this minute on, an origin that is down accepts requests and never responds. Visitors leave after 20 seconds. */
  readonly hangsFrom?: number;
  readonly isDownIn: (minute: number) => boolean;
  readonly requestsIn: (minute: number) => number;
}

/** Plays an outage. Returns the visitors' statuses, and each series with its value at the end of each minute. */
async function play({ origins = { site: ORIGIN }, hangsFrom = MINUTES, isDownIn, requestsIn }: Outage) {
  let [isDown, hangs] = [false, false];
  const site = await WholeSite.start({
    world: "new",
    config: { origins, routes: [{ name: "all", origin: "site", mode: "bypass" }] },
    respond: (request) => {
      if (!isDown || !request.url.startsWith(ORIGIN.url)) return page();
      return hangs ? hang(request) : page("error code: 521", { server: "cloudflare" }, 521);
    },
  });
  const statuses = new Set<number>();
  const scraped = new Map([['up{job="meridian"}', Array(MINUTES).fill("1")]]);
  for (let minute = 0; minute < MINUTES; minute++) {
    const endsAt = site.time.now + 60_000;
    [isDown, hangs] = [isDownIn(minute), minute >= hangsFrom];
    const visits = await site.steadily(requestsIn(minute), 3_000, () => {
      const leaving = new AbortController();
      if (hangs) site.time.at(20_000, () => leaving.abort());
      return site.visit("/cart", { signal: leaving.signal });
    });
    for (const { status } of visits) statuses.add(status);
    await site.pass(endsAt - site.time.now);
    for (const [, series, value] of (await site.text("/metrics")).matchAll(/^(meridian_.*) (\S+)$/gm))
      scraped.set(series, (scraped.get(series) ?? Array(MINUTES).fill("_")).with(minute, value));
  }
  return { statuses: [...statuses], scraped };
}

/** Expects that in each minute exactly these alerts page somebody. */
function expectPages(scraped: ReadonlyMap<string, string[]>, alertsIn: (minute: number) => string[]): void {
  const checks = Array.from({ length: MINUTES }, (_, minute) => ({
    expr: 'count by (alertname) (ALERTS{severity="page",alertstate="firing"})',
    eval_time: `${minute}m`,
    exp_samples: alertsIn(minute).map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
  }));
  const series = [...scraped].map(([name, values]) => ({ series: name, values: values.join(" ") }));
  const folder = temporaryFolder();
  const file = join(folder, "test.json");
  const tests = [{ interval: "1m", input_series: series, promql_expr_test: checks }];
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests }));
  const { stdout, stderr } = spawnSync(promtool ?? "", ["test", "rules", file], { encoding: "utf8" });
  expect(stdout + stderr).toContain("SUCCESS");
}

const HEALTH = 'meridian_origin_health{region="enam",origin="site"}';

describe.skipIf(promtool === undefined)("with promtool (npm run observe -- --install)", () => {
  test("an origin that stays down pages somebody after five minutes, until it is back", async () => {
    const { statuses, scraped } = await play({ isDownIn: (minute) => minute >= 1 && minute < 8, requestsIn: () => 6 });
    expect(statuses).toEqual([200, 502]);
    const openings = [...scraped].filter(([series]) => series.includes('to="open"')).map(([, values]) => values.at(-1));
    expect(new Set(openings)).toEqual(new Set(["0"]));
    expectPages(scraped, (minute) => (minute === 6 || minute === 7 ? ["MeridianOriginBreakerOpen"] : []));
  });

  test("a hanging origin pages somebody, although every visitor leaves before the timeout", async () => {
    const { scraped } = await play({ hangsFrom: 0, isDownIn: (minute) => minute >= 1, requestsIn: () => 8 });
    expect(scraped.get(HEALTH)?.indexOf("2")).toBe(2);
    expectPages(scraped, (minute) => (minute >= 7 ? ["MeridianOriginBreakerOpen"] : []));
  });

  test("a restart pages nobody, although an idle site's origin still counts as down", async () => {
    const { scraped } = await play({
      isDownIn: (minute) => minute === 1,
      requestsIn: (minute) => (minute < 2 ? 4 : 0),
    });
    expect(scraped.get(HEALTH)?.at(-1)).toBe("2");
    expectPages(scraped, () => []);
  });

  test("one page that is abandoned some minutes after a restart pages nobody", async () => {
    const requestsIn = (minute: number) => (minute < 2 ? 4 : Number(minute === 7));
    const { scraped } = await play({ hangsFrom: 2, isDownIn: (minute) => minute >= 1, requestsIn });
    const abandoned = [...scraped].find(([series]) => /"enam".*"abandoned"|"abandoned".*"enam"/.test(series));
    expect([scraped.get(HEALTH)?.at(-1), abandoned?.[1].at(-1)]).toEqual(["2", "1"]);
    expectPages(scraped, () => []);
  });

  test("an outage that a backup covers pages nobody", async () => {
    const origins = { site: { ...ORIGIN, backups: ["spare"] }, spare: { url: "https://spare.test", place: "enam" } };
    const { statuses, scraped } = await play({ origins, isDownIn: (minute) => minute >= 1, requestsIn: () => 6 });
    expect([statuses, scraped.get(HEALTH)?.at(-1)]).toEqual([[200], "2"]);
    expectPages(scraped, () => []);
  });
});
