// A site's owner, who reads the advice on what the edges have counted, and follows it as it is printed.

import { adviceLines } from "../../../config/runtime/explain/advice.ts";
import type { Advice } from "../../../config/runtime/explain/advice-schema.ts";
import { mergeTops, type Tops } from "../../../config/runtime/metrics/tops.ts";
import { trafficEvidence } from "../../../control-plane/api/observe/traffic-evidence.ts";
import { advise } from "../../../edge/advice/advisor.ts";
import { withheldAdvice } from "../../../edge/advice/withheld.ts";
import { countTop } from "../../../edge/observe/count.ts";
import type { Sampler } from "../../../edge/observe/sampler.ts";
import type { TwoTiers } from "../../fixtures/two-tiers.ts";

const COUNTS_ALL = { weigh: () => 1 } as unknown as Sampler;

/** The lists of a meter that has counted the requests of these runs, as they arrive there. */
export function topsOf(...runs: readonly TwoTiers[]): Tops {
  const tops: Tops = {};
  for (const { records, shard, pages } of runs) {
    mergeTops(tops, shard.tops, 128);
    for (const record of records) {
      const ofEdge: Tops = {};
      countTop(ofEdge, record, COUNTS_ALL);
      mergeTops(tops, JSON.parse(JSON.stringify(ofEdge)), 128);
    }
    mergeTops(tops, pages, 128);
  }
  return tops;
}

/** The advice under the routes of `run`, on `tops` or on its own requests. */
export const adviceOn = (
  run: TwoTiers,
  { tops = topsOf(run), about = undefined as string | undefined } = {},
): Advice[] =>
  advise(trafficEvidence(tops, { routes: run.shard.config.routes, isPurged: false, now: run.shard.now }), about);

/** The reasons for which misses of `run` get no advice. */
export const withheldOn = (run: TwoTiers) =>
  withheldAdvice(
    trafficEvidence(topsOf(run), { routes: run.shard.config.routes, isPurged: false, now: run.shard.now }),
  );

export const printed = (advice: readonly Advice[]): string => adviceLines(advice).join("\n");

/** The printed advice with these cookies uncommented. */
export const confirmed = (text: string, names: readonly string[]): string =>
  names.reduce((so, name) => so.replaceAll(`/* "${name}", */`, `"${name}",`), text);

/** The printed advice with its routes uncommented. */
export const uncommented = (text: string): string => text.replace(/^ +(?:\/\*|\*\/)\n/gm, "");

/** The routes after the printed lines were copied into them. */
export function followed(before: readonly { name: string }[], text: string): { name: string }[] {
  const routes = [...before];
  for (const [, verb, name, code] of text.matchAll(
    /^ {2}(Add this route before|Set on|.* and set on) the route (\S+):\n((?: {4}.*\n)+)/gm,
  )) {
    const at = routes.findIndex((route) => route.name === name);
    if (verb.endsWith(" on")) routes[at] = { ...routes[at], ...new Function(`return { ${code} }`)() };
    else routes.splice(at, 0, ...new Function(`return [${code}]`)());
  }
  return routes;
}
