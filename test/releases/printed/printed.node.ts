// The keys that commands print with `--json`, where the control API's description does not cover them.

import type { ReleaseRun } from "../release-run.node.ts";
import type { Surface } from "../surface/surface.ts";

const LATENCY = "latency --places DE --samples 3";

/** For each command, the paths of its keys, such as `comparison.changes[].least`. */
export async function printedKeys({ site, print }: ReleaseRun): Promise<Surface> {
  await print(`${LATENCY} --save before.json`);
  const lines = {
    "latency --compare": `${LATENCY} --compare before.json`,
    "latency history": "latency history",
    cost: "cost --requests 10M",
    distances: "distances",
    sign: `sign ${site}/a/b --prefix --key k --secret-name URL_KEY --expires 1h`,
    "region list": "region list",
    "config diff": "config diff site.mjs",
    "purge --dry-run": "purge --tag a --dry-run",
  };
  const surface: Record<string, string> = {};
  for (const [name, line] of Object.entries(lines))
    surface[name] = [...new Set(pathsIn(JSON.parse(await print(line))))].join(" ");
  return surface;
}

/** Keys that are data: which of them appear depends on the run. */
const COUNTED_BY_NAME = /(?:^|\.)(?:outcomes|statuses|errorKinds|hitsFrom|serverTimingP50|series\.\w+\.regions)$/;

function pathsIn(value: unknown, path = ""): string[] {
  if (Array.isArray(value)) return value.flatMap((member) => pathsIn(member, `${path}[]`));
  if (typeof value !== "object" || value === null || COUNTED_BY_NAME.test(path)) return [];
  return Object.entries(value).flatMap(([key, member]) => {
    const inner = [path, key.replaceAll(" ", "%20")].filter(Boolean).join(".");
    return [inner, ...pathsIn(member, inner)];
  });
}
