// Upgrades the JSON that release 5392365 returned or saved, which lacks members that later releases require. The
// command line adds them with neutral values before it checks the shape. Existing members are never replaced.

import { isJsonObject, type JsonMembers } from "../runtime/parse-json.ts";

/** JSON members to add, keyed by a path such as `regions.*`. `*` stands for every element or member. */
type Additions = Readonly<Record<string, JsonMembers>>;

const COUNTS = { originCacheHits: 0, originFailovers: 0 };

/** For each endpoint of the control API, the JSON members that an old release's responses lack, with neutral values. */
const API_RESPONSES: Readonly<Record<string, Additions>> = {
  "/v1/stats": {
    total: COUNTS,
    "total.series.*": { originFailures: 0 },
    "regions.*": COUNTS,
    "regions.*.series.*": { originFailures: 0 },
    "regions.*.breakers.*": { concurrency: 1 },
  },
  "/v1/explain": { "regions.*": { rttSource: "distance" } },
};

/** Adds the missing members to an old release's response from the control API's endpoint `path`. */
export const upgradeApiResponse = (path: string, json: unknown): unknown => complete(json, API_RESPONSES[path] ?? {});

/** Adds the missing members to a response from an old release's local launcher. */
export const upgradeLauncherResponse = (json: unknown): unknown => complete(json, { "regions.*": { cut: [] } });

/**
 * Adds the missing members to an old report of `meridian latency --json`, which had percentiles but no single times.
 */
export const upgradeLatencyReport = (json: unknown): unknown =>
  complete(json, { "": { machineBusy: 0 }, "places.*.series.*": { times: [] } });

const complete = (json: unknown, additions: Additions): unknown =>
  Object.entries(additions).reduce((value, [path, members]) => add(value, path.split("."), members), json);

function add(value: unknown, [step = "", ...rest]: readonly string[], members: JsonMembers): unknown {
  if (Array.isArray(value) && step === "*") return value.map((element) => add(element, rest, members));
  if (!isJsonObject(value)) return value;
  if (step === "") return { ...members, ...value };
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [
      name,
      step === "*" || step === name ? add(inner, rest, members) : inner,
    ]),
  );
}
