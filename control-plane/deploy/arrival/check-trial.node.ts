// Checks a trial that was just uploaded, and reports the result. trial-readiness.ts decides how long to wait.
// A timeout never advises another deployment: that deletes the Workers, so Cloudflare would begin to spread them again.

import { mayBeErrorPage } from "../../../config/runtime/platform/plan-limits.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { routeOf } from "../../../edge/advice/evidence.ts";
import { isExampleOrigin } from "../../local/prepare/effective-config.ts";
import { arrivalPorts, hostVisitor } from "./arrival.node.ts";
import type { Output } from "./check-hosts.node.ts";
import { awaitTrial } from "./trial-readiness.ts";

/** Waits for the trial at these hosts, and shows a hit. Returns the lines that say what is wrong, if anything is. */
export async function checkTrialHosts(
  hosts: Readonly<Record<"site" | "control", string>>,
  version: string,
  config: Config,
  output: Output,
): Promise<string[]> {
  const [{ fetchHost, now, pause }, visit] = [arrivalPorts(undefined, mayBeErrorPage), hostVisitor()];
  if (fetchHost === undefined || visit === undefined)
    return ["Cloudflare's API is on this machine, so no host was checked."];
  const [site, control] = [`https://${hosts.site}`, `https://${hosts.control}`];
  output.err("Checking the trial. Cloudflare may need five minutes to spread a new Worker.");
  const trial = { site, control, version, originOf: (page: string) => originOf(config, page) };
  const result = await awaitTrial(trial, { fetchHost, visit, now, pause, progress: output.err });
  switch (result.kind) {
    case "ready":
      for (const url of [site, control]) output.out(`${url} reaches this deployment.`);
      for (const line of result.hit) output.out(line);
      return [];
    case "broken":
      return [`${result.cause}.`];
    case "timeout":
      return [
        `${result.cause}.`,
        "Five minutes have passed. Deploying again would restart the wait.",
        "To check again, set the two variables above, and run:  npx meridian doctor",
      ];
  }
}

/** The URL of a page's origin. The example shop has none: it is a part of the trial. */
function originOf({ routes, origins }: Config, page: string): string | undefined {
  const origin = origins[routeOf(routes, page)?.origin ?? ""];
  return origin === undefined || isExampleOrigin(origin) ? undefined : origin.url;
}
