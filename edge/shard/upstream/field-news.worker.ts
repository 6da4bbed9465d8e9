// Reports what the fields of fetched responses show, once per isolate: that there are tags, to the region's meter, and
// in the local run, that an origin relies on fields which a deployment does not get. No response waits for a report.
// Tags are reported at once and not with the counts, which take seconds: a purge may follow the first tagged response
// immediately, and must not be told that there was none (control-plane/api/purges/tag-warning.worker.ts).

import { log } from "../../../config/log.worker.ts";
import { lostFields } from "../../../config/lost-fields.ts";
import { askNode } from "../../../config/node/ask-node.worker.ts";
import type { Environment } from "../../../config/node/environment.worker.ts";
import { nodesOf, ownRegion } from "../../../config/node/nodes.worker.ts";
import type { After } from "../../../config/timers.ts";
import type { RegionId } from "../../../config/world/regions.ts";
import type { Fields } from "../../http/fields.ts";
import { tagsOf } from "../../http/tags.ts";
import { SHARD_LIMITS } from "../limits.ts";

/** The shard that reports. */
interface Reporter {
  readonly env: Environment;
  readonly region: RegionId;
  readonly after: After;
}

/** When each region's meter may be told again: never, once it has confirmed a report. */
const nextReportAt = new Map<RegionId, number>();

/** Tells the region's meter of a response with tags. If that fails, a later response with tags repeats it. */
export function reportTags({ env, region, after }: Reporter, fields: Fields): void {
  if (Date.now() < (nextReportAt.get(region) ?? 0) || tagsOf(fields).length === 0) return;
  const timeoutMillis = SHARD_LIMITS.tagReportMillis;
  nextReportAt.set(region, Date.now() + timeoutMillis);
  // An object stays alive until its own requests have been answered.
  void askNode(nodesOf(env).meter(region), { path: "/tags", message: {}, timeoutMillis, after }).then(
    () => nextReportAt.set(region, Number.POSITIVE_INFINITY),
    (fault) => log("warn", "a meter cannot be reached", { fault }),
  );
}

/** The losses that were logged: at most two for each origin. */
const logged = new Set<string>();

/**
 * Logs what `origin` says only in Cloudflare's own fields, for the launcher. A deployment logs nothing: a field that
 * arrives there is not lost.
 */
export function reportLostFields(env: Environment, origin: string, fields: Fields): void {
  if (ownRegion(env) === undefined) return;
  for (const loss of lostFields([fields])) {
    if (logged.has(`${loss.kind} ${origin}`)) continue;
    logged.add(`${loss.kind} ${origin}`);
    log("warn", "an origin relies on a field that a deployment may not get", { origin, loss });
  }
}
