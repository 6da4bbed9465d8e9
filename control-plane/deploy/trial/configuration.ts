// The configuration that a trial runs: the project's own, small enough for the Free plan, and without what belongs to
// production. Pure. It removes no protection, such as a password: obstacles.ts refuses such a trial instead.

import type { Config, ConfigInput } from "../../../config/schema/schema.ts";

/** The size limit of each shard's disk cache. The Free plan has 5 GB for all objects of the account. */
const DISK_MIB = 128;

/**
 * The usual number of regions in a trial. More would cost requests, since even idle regions call each other. Three keep
 * a majority if one is lost.
 */
const REGION_COUNT = 3;
const SPREAD: readonly string[] = ["enam", "weur", "apac"];

/**
 * Chooses a trial's regions: all that `shield`, `residency` or `prefer` name. To reach `REGION_COUNT`, it adds the
 * origins' regions, and then one per continent.
 */
function trialRegions({ regions, origins, routes }: ConfigInput | Config): string[] {
  const named = new Set<unknown>([
    ...Object.values(origins).flatMap(({ shield }) => shield ?? []),
    ...routes.flatMap(({ residency = [], prefer = {} }) => [residency, ...Object.values(prefer)].flat()),
  ]);
  const all = Object.keys(regions);
  const places = routes.map(({ origin }) => origins[origin]?.place);
  const ranked = [...new Set([...named, ...places, ...SPREAD, ...all])].flatMap((one) =>
    all.filter((id) => id === one),
  );
  return ranked.filter((id, rank) => rank < REGION_COUNT || named.has(id));
}

const mapValues = <Value>(record: Readonly<Record<string, Value>>, change: (value: Value) => Value) =>
  Object.fromEntries(Object.entries(record).map(([name, value]) => [name, change(value)]));

/** The trial's form of a configuration. A region has one shard, because each costs requests while it is idle. */
export function trialInput(input: ConfigInput): ConfigInput {
  const { controlHost: _host, controlAccess: _access, telemetry: _telemetry, ...remaining } = input;
  const ids = trialRegions(input);
  const regions = Object.entries(input.regions).filter(([id]) => ids.includes(id));
  return {
    ...remaining,
    shelfMiB: Math.min(input.shelfMiB ?? DISK_MIB, DISK_MIB),
    regions: Object.fromEntries(regions.map(([id, region]) => [id, { ...region, shards: 1 }])),
    // A Worker cannot send its workers.dev name as `Host`.
    origins: mapValues(input.origins, (origin) => (origin.host === "client" ? { ...origin, host: undefined } : origin)),
    routes: input.routes.map(({ images: _images, ...route }) => route),
  };
}

/** Sentences that say how the trial differs from the configuration. */
export function differences(config: Config): string[] {
  const { origins, routes, telemetry } = config;
  const lines = Object.values(origins)
    .filter(({ host }) => host === "client")
    .map(({ url }) => `${url} gets its own name as Host, so its links may lead out of the trial.`);
  if (routes.some(({ images }) => images !== undefined)) lines.push("Images are not resized.");
  if (Object.values(telemetry).some(Boolean)) lines.push("No telemetry is sent.");
  return [`Its regions have one shard each: ${trialRegions(config).join(", ")}.`, ...lines];
}
