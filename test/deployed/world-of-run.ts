// The world of a story that is played twice: with lasting isolates, and in CI's second run with a new isolate of the
// edge for each request. Every test file that imports this one, also through others, takes part in the second run
// (test/run/second-run.ts).

import { ISOLATE_LIMITS, type IsolateLimit } from "./isolate-limits.ts";
import type { World } from "./whole-site.node.ts";

export const IS_SECOND_RUN: boolean = process.env.MERIDIAN_TEST_NEW_ISOLATES === "1";

/** A story that needs an isolate's memory names the manual's limit, and keeps its isolates in the second run too. */
export function worldOfRun(lastingIsolates?: IsolateLimit): World {
  if (lastingIsolates === undefined) return IS_SECOND_RUN ? "new" : "one";
  if (!Object.hasOwn(ISOLATE_LIMITS, lastingIsolates))
    throw new Error(`test/deployed/isolate-limits.ts has no limit "${lastingIsolates}".`);
  return "one";
}
