// Queries a region's hub now and then for its complete purges, and checks the next responses against them
// (purge-check.ts). No request waits for that.

import { callNode } from "../../config/rpc/call-node.worker.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { configOf, nodesOf } from "../../config/rpc/nodes.worker.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { log } from "../../config/runtime/log.worker.ts";
import { addTop } from "../../config/runtime/metrics/tops.ts";
import { after, now } from "../../config/runtime/time/timers.worker.ts";
import { isImmutable } from "../http/immutable.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { cacheKey, canonicalUrls } from "../request/cache-key.ts";
import { purgeTagsOf } from "../request/purge-tags.ts";
import type { Background } from "./background.worker.ts";
import { edgeCounters } from "./counters.worker.ts";
import { PurgeCheck, type ReportedPurge } from "./purge-check.ts";
import type { RequestRecord } from "./record.ts";

/** Timeout for the hub's response, for which no client waits. */
const SELF_CHECK_TIMEOUT_MILLIS = 5_000;
/**
 * How many purges one self-check fetches, and how many responses it tests against them, each in about 20 microseconds.
 */
const SELF_CHECK_PURGES = 100;
const SELF_CHECK_RESPONSES = 50;

interface RegionCheck {
  requestedAt: number;
  purges?: PurgeCheck;
}

const regions = new Map<RegionId, RegionCheck>();

/**
 * Spot-checks that a served response had not been purged. Now and then it fetches completed purges from the hub, and
 * tests the next few responses.
 */
export function checkPurges({ request, response }: RequestRecord, { region, env, waitUntil }: Background): void {
  const { requestId, arrivedAt, received, admitted } = request;
  const { respondedAt, status, given } = response;
  if (given?.meta?.seen === undefined || admitted.kind === "refused") return;
  const check = regions.getOrInsertComputed(region, () => {
    // Isolates that start together, as after a deploy, query the hub at different times.
    return { requestedAt: respondedAt - Math.random() * EDGE_LIMITS.selfCheckMillis };
  });
  if (check.purges?.isFor(arrivedAt)) {
    const { seen, answered } = given.meta;
    const { url } = cacheKey({ url: admitted.url, headers: received.headers }, admitted.route);
    const { headers } = given;
    // A 304 stands for the response that it confirms.
    const whole = { status: status === 304 ? 200 : status, headers };
    const [tags, isFile] = [purgeTagsOf(url, whole), isImmutable(whole) || undefined];
    const checked = { url, tags, isImmutable: isFile, seen, outcome: answered.outcome };
    const verdict = check.purges.evaluate(checked);
    edgeCounters(region).count("meridian_self_checks_total", { verdict });
    if (verdict === "outdated") {
      const counts = { requests: 1, causes: { "purge-ignored": 1 }, before: 0 };
      addTop(edgeCounters(region).tops, "outdated", url, counts, EDGE_LIMITS.topNames);
      log("error", "a response ignored a complete purge", { requestId, region, url });
    }
  }
  if (respondedAt - check.requestedAt < EDGE_LIMITS.selfCheckMillis) return;
  check.requestedAt = respondedAt;
  waitUntil(learnPurges(region, check, env));
}

async function learnPurges(region: RegionId, check: RegionCheck, env: Environment): Promise<void> {
  try {
    const path = `/purges?state=complete&scopes=few&limit=${SELF_CHECK_PURGES}`;
    const { purges } = await callNode<{ readonly purges: readonly ReportedPurge[] }>(nodesOf(env).hub(region), {
      path,
      timeoutMillis: SELF_CHECK_TIMEOUT_MILLIS,
      after,
    });
    check.purges = new PurgeCheck(purges, now(), {
      canonicalUrls: canonicalUrls(configOf(env).routes),
      responses: SELF_CHECK_RESPONSES,
    });
  } catch {
    // Expected while the hub cannot be reached: the next responses are not checked.
  }
}
