// Describes the sites at which a cache has failed, with all that is needed to understand and repeat each failure.

import type { Arrival } from "../origin.ts";
import type { Exchange, Run } from "../play.ts";
import type { Site } from "../sites/site.ts";
import { loadProblemsOf } from "./load.ts";
import { differenceIn } from "./responses.ts";

/** A text for each run that has a wrong response, a foreign value or a violation of the bounds on the origin's load. */
export const failuresIn = (runs: readonly Run[], cacheName: string): string[] =>
  runs.filter(hasFailed).map((run) => describe(run, cacheName));

const hasFailed = (run: Run): boolean =>
  loadProblemsOf(run).length > 0 ||
  run.exchanges.some((exchange) => (differenceIn(run, exchange)?.kind ?? "excepted") !== "excepted");

function describe(run: Run, cacheName: string): string {
  const { site, exchanges, arrivals } = run;
  return [
    `seed ${site.seed}: ${summaryOf(site)}`,
    ...exchanges.flatMap((exchange) => linesOf(run, exchange)),
    `  the origin got: ${arrivals.map((arrival) => nameOf(run, arrival)).join(", ")}`,
    ...loadProblemsOf(run).map((problem) => `  LOAD: ${problem}`),
    `  again: npm run differential -- --seed ${site.seed} ${optionsFor(site)} --only ${cacheName}`,
  ].join("\n");
}

function optionsFor({ api, app, robot, route, isDownload, isSelecting }: Site): string {
  if (isSelecting) return "--sites 0 --selections 1";
  if (isDownload) return "--sites 0 --downloads 1";
  if (route === "same-for-all") return "--sites 0 --same 1";
  if (api !== undefined) return "--sites 0 --apis 1";
  if (app !== undefined) return "--sites 0 --apps 1";
  return robot === undefined ? "--sites 1" : "--sites 0 --robots 1";
}

function nameOf({ exchanges }: Run, arrival: Arrival): string {
  const { method, address, response, headers } = arrival;
  const step = exchanges.find(({ arrivals }) => arrivals.includes(arrival))?.step;
  const when = step === undefined ? "between steps" : `step ${step}`;
  const encodings = address === undefined ? `, accepts ${headers["accept-encoding"] ?? "no encoding"}` : "";
  return `${method} ${address ?? "anonymous"} (${response.status}, ${when}${encodings}${headers.range ? `, ${headers.range}` : ""})`;
}

function summaryOf({ seed: _seed, host: _host, input, resource, ...rest }: Site): string {
  const { api, app, encodings, framing } = rest;
  const properties = Object.entries(
    api || app ? { ...api, ...app, encodings, framing } : { input: input.name, type: resource.type, ...rest },
  );
  return properties.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(" ");
}

function linesOf(run: Run, exchange: Exchange): string[] {
  const { step, period, edition, visitor, request, response } = exchange;
  const isEncoding = (name: string): boolean => run.site.isDownload === true && name === "accept-encoding";
  const special = Object.entries(request.headers)
    .filter(([name]) => name in visitor.trait.headers || /^(?:if-|range$|cookie$)/.test(name) || isEncoding(name))
    .map(([name, value]) => ` [${name}: ${value.replace(/^_ga=.*?_fbp=[^;]*/, "(analytics)").slice(0, 110)}]`);
  const who = `visitor ${visitor.number} (${visitor.client}, ${visitor.address}, ${visitor.country})`;
  const result = `${response.status} ${response.status === 0 ? response.body : (response.headers["cache-status"] ?? "")}`;
  const difference = differenceIn(run, exchange);
  return [
    `  step ${step}, period ${period}, edition ${edition}, ${who}: ${request.method} ${request.target}${special.join("")} -> ${result}`,
    ...(difference === undefined ? [] : [`    ${difference.kind.toUpperCase()}: ${difference.detail}`]),
  ];
}
