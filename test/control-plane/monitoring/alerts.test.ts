// The alerts and the dashboard name only metrics, labels and label values that exist: an alert on a misspelt metric
// would never fire, and nobody would notice. Every alert has a section in ALERTS.md, whose commands exist, and a test
// that fires it.

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { Command } from "commander";
import { describe, expect, test } from "vitest";
import {
  isMetricName,
  LABEL_VALUES,
  type Label,
  METRICS,
  type MetricName,
} from "../../../config/runtime/metrics/metric-catalogue.ts";
import { buildProgram } from "../../../control-plane/cli/program.node.ts";
import { grafanaDashboard } from "../../../control-plane/monitoring/dashboard.ts";
import { findPrometheus } from "../../../control-plane/monitoring/programs.node.ts";

const pathOf = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
const read = (path: string): string => readFileSync(pathOf(path), "utf8");

const text = read("control-plane/monitoring/alerts.yaml");
const rules = text.slice(text.indexOf("\ngroups:"));
const alerts = [...rules.matchAll(/alert: (\S+)/g)].map((match) => match[1] as string);
const runbook = read("control-plane/monitoring/ALERTS.md");

/** The expressions, including their indented continuation lines. */
const expressions = [...rules.matchAll(/^( *)expr: (.*(?:\n\1 +.*)*)/gm)].map((match) => match[2] as string);
const recorded = [...rules.matchAll(/record: (\S+)/g)].map((match) => match[1] as string);
/** A metric, by the name of one of its series. A histogram's series have suffixes. */
const metricIn = (name: string): MetricName | undefined => {
  const base = name.replace(/_(bucket|sum|count)$/, "");
  if (isMetricName(name)) return name;
  return isMetricName(base) && METRICS[base].kind === "histogram" ? base : undefined;
};

test("every alert has an expression, and a section that its link leads to", () => {
  expect(expressions).toHaveLength(alerts.length + recorded.length);
  const sections = [...runbook.matchAll(/^## (.+)$/gm)].map((match) => match[1]);
  expect(sections).toEqual(alerts);
  const links = [...rules.matchAll(/runbook_url: (\S+)/g)].map((match) => match[1]);
  expect(links).toEqual(alerts.map((name) => `control-plane/monitoring/ALERTS.md#${name.toLowerCase()}`));
});

test("every section says how urgent the alert is, what clients notice, and what to do", () => {
  const urgency = [...rules.matchAll(/severity: (\w+)/g)].map((match) => match[1]);
  for (const [index, section] of runbook
    .split(/^## .+$/m)
    .slice(1)
    .entries()) {
    expect(section).toMatch(new RegExp(`^\\n\\n\\*\\*${urgency[index]}\\.\\*\\* `));
    expect(section).toMatch(/\n\n\*\*Clients\*\* /);
    expect(section).toMatch(/\n\n1\. /);
  }
});

test("the commands, options and settings that the sections name exist", async () => {
  const program = await buildProgram();
  const named = [...runbook.matchAll(/npx meridian ([^`\n]+)/g)].map((match) => (match[1] as string).split(" "));
  expect(named.length).toBeGreaterThan(20);
  for (const words of named) {
    let command: Command | undefined = program.commands.find((one) => one.name() === words[0]);
    const inner = command?.commands.find((one) => one.name() === words[1]);
    command = inner ?? command;
    expect([words, command?.name()]).toEqual([words, inner === undefined ? words[0] : words[1]]);
    const options = command?.options.map(({ long }) => long);
    for (const option of words.filter((word) => word.startsWith("--"))) expect(options).toContain(option);
  }
  const settings = read("docs/reference/settings.md");
  for (const [, setting] of runbook.matchAll(/`(?:\w+\.)?([a-z]+[A-Z][a-zA-Z]+)`/g))
    expect(settings).toContain(`\`${setting}\``);
});

test("every alert is fired by its fault in a running CDN", () => {
  const scenario = read("test/scenario/alerts.test.ts");
  expect(alerts.filter((name) => !scenario.includes(`"${name}"`))).toEqual([]);
});

const promtool = findPrometheus("promtool");
const reason = promtool === undefined ? " (skipped: no promtool; npm run observe -- --install)" : "";
test.skipIf(promtool === undefined)(`alerts fire and end at the right times${reason}`, () => {
  const file = pathOf("test/control-plane/monitoring/rules.test.yaml");
  const { stdout, stderr, status } = spawnSync(promtool ?? "", ["test", "rules", file], { encoding: "utf8" });
  expect([status, stdout + stderr]).toEqual([0, expect.stringContaining("SUCCESS")]);
});

test("an alert on the first event of its kind uses a counter that begins at 0", () => {
  for (const [, name] of rules.matchAll(/increase\((\w+)/g))
    expect(METRICS[name as MetricName]).toMatchObject({ fromZero: true });
});

/** The alerts' and the dashboard's expressions, on one line each. */
const queries = [
  ...expressions,
  ...grafanaDashboard().panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr)),
].map((expression) => [expression.replaceAll(/\s+/g, " ")] as const);

describe.each(queries.filter(([query]) => query.includes("meridian_")))("%s", (expression) => {
  test("names metrics of the catalogue, or recorded above", () => {
    const names = [...expression.matchAll(/\bmeridian[\w:]*/g)]
      .map((match) => match[0])
      .filter((name) => name !== "meridian");
    expect(names.length).toBeGreaterThan(0);
    for (const name of names)
      expect([name, recorded.includes(name) || metricIn(name) !== undefined]).toEqual([name, true]);
  });

  test("selects by labels that the metric has, and by values that they can take", () => {
    for (const [, name, selectors] of expression.matchAll(/(meridian_\w+)\{([^}]*)\}/g)) {
      const metric = METRICS[metricIn(name as string) as MetricName];
      for (const [, label, values] of (selectors as string).matchAll(/(\w+)[=!]~?"([^"]*)"/g)) {
        if (label === "region") continue;
        expect(metric.labels).toContain(label);
        const allowed = LABEL_VALUES[label as keyof typeof LABEL_VALUES] as readonly string[] | undefined;
        if (allowed !== undefined) for (const value of (values as string).split("|")) expect(allowed).toContain(value);
      }
    }
  });

  test("groups by labels that every series it adds up has", () => {
    for (const [, labels, inner] of expression.matchAll(/by \(([\w, ]+)\) \((?:\w+\()?(meridian_\w+)/g)) {
      const known: readonly (Label | string)[] = [
        ...METRICS[metricIn(inner as string) as MetricName].labels,
        "region",
        "le",
      ];
      for (const label of (labels as string).split(/, ?/)) expect(known).toContain(label);
    }
  });
});

test("a misspelt metric would be found", () => {
  expect(metricIn("meridian_request_total")).toBeUndefined();
  expect(metricIn("meridian_requests_total_bucket")).toBeUndefined();
  expect(metricIn("meridian_time_to_first_byte_seconds_bucket")).toBe("meridian_time_to_first_byte_seconds");
});

test("grafana-dashboard.json is what dashboard.ts makes (`npm run dashboard` writes it)", () => {
  const made = JSON.parse(JSON.stringify(grafanaDashboard()));
  expect(JSON.parse(read("control-plane/monitoring/grafana-dashboard.json"))).toEqual(made);
});

test("the dashboard's panels fill whole rows", () => {
  const rows = Map.groupBy(grafanaDashboard().panels, ({ gridPos }) => gridPos.y);
  for (const panels of rows.values()) {
    expect(panels.reduce((width, { gridPos }) => width + gridPos.w, 0)).toBe(24);
    expect(new Set(panels.map(({ gridPos }) => gridPos.h)).size).toBe(1);
  }
});
