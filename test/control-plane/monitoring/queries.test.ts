// The values of the Grafana dashboard's queries on given series, as Prometheus computes them (`promtool test rules`).

import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { grafanaDashboard } from "../../../control-plane/monitoring/dashboard.ts";
import { findPrometheus } from "../../../control-plane/monitoring/programs.node.ts";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";

const promtool = findPrometheus("promtool");
const RULES = fileURLToPath(new URL("../../../control-plane/monitoring/alerts.yaml", import.meta.url));

/** Values by their series' labels. */
type Samples = Readonly<Record<string, number>>;

const queriesOf = (title: string): string[] =>
  (grafanaDashboard().panels.find((panel) => panel.title === title)?.targets ?? []).map(({ expr }) =>
    expr.replaceAll("$region", ".*").replaceAll("$__rate_interval", "5m"),
  );

/** `input` has counters' rates a second and gauges' values. `panels` has the samples of each query of a panel. */
function expectPanels(input: Samples, panels: Readonly<Record<string, readonly Samples[]>>): void {
  const series = Object.entries(input).map(([name, value]) => ({
    series: `meridian_${name.replace("{", '{region="weur",')}`,
    values: name.includes("_total{") ? `0+${60 * value}x20` : `${value}x20`,
  }));
  const checks = Object.entries(panels).flatMap(([title, expected]) => {
    const queries = title.startsWith("meridian:") ? [title] : queriesOf(title);
    expect(queries, title).toHaveLength(expected.length);
    return queries.map((query, index) => ({
      expr: `round(1000 * (${query})) / 1000`,
      eval_time: "20m",
      exp_samples: Object.entries(expected[index] ?? {}).map(([labels, value]) => ({ labels: `{${labels}}`, value })),
    }));
  });
  const folder = temporaryFolder();
  const file = join(folder, "test.json");
  const tests = [{ interval: "1m", input_series: series, promql_expr_test: checks }];
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests }));
  const { stdout, stderr } = spawnSync(promtool ?? "", ["test", "rules", file], { encoding: "utf8" });
  expect(stdout + stderr).toContain("SUCCESS");
}

const requests = (tier: string, outcome: string): string =>
  `requests_total{route="all",tier="${tier}",outcome="${outcome}"}`;
const SCANNER = {
  [requests("none", "refused")]: 80,
  [requests("none", "bypass")]: 70,
  'content_excluded_requests_total{content="page"}': 150,
};

const hitRatios = (ratio: number) => ({
  "Hit ratio": [{ "": ratio }],
  "Hit ratio by route": [{ 'route="all"': ratio }],
  "Hit ratio by region": [{ 'region="weur"': ratio }],
  "Hit ratio by content type": [{ 'content="page"': ratio }],
});

describe.skipIf(promtool === undefined)("with promtool (npm run observe -- --install)", () => {
  test("hit ratios exclude blocked requests and rules' responses, but not errors or uncached pages", () => {
    expectPanels(
      {
        ...SCANNER,
        [requests("edge", "hit")]: 90,
        [requests("origin", "bypass")]: 4,
        [requests("none", "error")]: 6,
        'content_requests_total{content="page",hit="yes"}': 90,
        'content_requests_total{content="page",hit="no"}': 160,
      },
      {
        ...hitRatios(0.9),
        "Excluded from hit ratios": [{ "": 80 }, { "": 70 }],
        // The alert's series also excludes uncached pages.
        "meridian:hit_ratio:rate10m": [{ 'region="weur"': 0.938 }],
      },
    );
  });

  test("there is no hit ratio if all requests are excluded", () => {
    const titles = [...Object.keys(hitRatios(0)), "meridian:hit_ratio:rate10m"];
    const input = { ...SCANNER, 'content_requests_total{content="page",hit="no"}': 150 };
    expectPanels(input, Object.fromEntries(titles.map((title) => [title, [{}]])));
  });

  test("the ratio by content type needs no excluded requests, and never exceeds 1", () => {
    const input = {
      'content_requests_total{content="file",hit="no"}': 3,
      'content_requests_total{content="page",hit="yes"}': 10,
      'content_excluded_requests_total{content="page"}': 4,
    };
    expectPanels(input, { "Hit ratio by content type": [{ 'content="file"': 0, 'content="page"': 1 }] });
  });

  test("the panels of caches show the fullest shard, and evictions and refusals a minute", () => {
    expectPanels(
      {
        'shard_memory_used_bytes{shard="0"}': 20,
        'shard_memory_used_bytes{shard="1"}': 90,
        'shard_memory_capacity_bytes{shard="0"}': 100,
        'shard_memory_capacity_bytes{shard="1"}': 100,
        'shelf_bytes{shard="0"}': 50,
        'shelf_capacity_bytes{shard="0"}': 200,
        'shard_memory_evictions_total{shard="0",freshness="fresh"}': 1,
        'shard_memory_evictions_total{shard="1",freshness="fresh"}': 2,
        'shard_memory_refusals_total{shard="1"}': 4,
        'shelf_evictions_total{shard="0",freshness="expired"}': 5,
        'shelf_refusals_total{shard="0"}': 6,
        'edge_memory_evictions_total{freshness="fresh"}': 7,
        "edge_memory_refusals_total{}": 8,
      },
      {
        "Cache fill": [{ 'region="weur"': 0.9 }, { 'region="weur"': 0.25 }],
        "Memory evictions": [{ 'freshness="fresh"': 180 }, { "": 240 }],
        "Disk evictions": [{ 'freshness="expired"': 300 }, { "": 360 }],
        "Edge evictions": [{ 'freshness="fresh"': 420 }, { "": 480 }],
      },
    );
  });

  test("a shard's cache that has never evicted shows 0, and one that reports nothing shows nothing", () => {
    expectPanels(
      { 'shard_memory_capacity_bytes{shard="0"}': 100 },
      { "Memory evictions": [{ "": 0 }, { "": 0 }], "Disk evictions": [{}, {}] },
    );
  });
});
