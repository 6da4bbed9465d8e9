// `meridian purge --refill`: requests the refill once the purge's receipts are there, and reports it as `prefetch` does.
// No failure here is the purge's, and the report says so.

import { LIMITS } from "../../config/limits.ts";
import { type PrefetchResult, prefetchResultSchema } from "../api/prefetch/lines.ts";
import { ROUTES } from "../api/routes.ts";
import { failedRefill, NOTHING_TO_REFILL, refillFaults, refillNotes } from "../client/refill-result.ts";
import type { ApiClient } from "../operations/client.node.ts";
import { describeFailure } from "../operations/failure.ts";
import { CLI_LIMITS } from "../operations/limits.ts";
import type { Terminal } from "./terminal.node.ts";
import { resultLines } from "./text/prefetch-text.ts";

/** Refills after these purges. A request that fails becomes a failure in the result. */
export async function sendRefill(
  client: ApiClient,
  receipts: readonly { readonly id: string }[],
  count: number,
): Promise<PrefetchResult> {
  const body = { purges: receipts.map(({ id }) => id), refill: count };
  const timeoutMillis = LIMITS.refillMillis + 2 * CLI_LIMITS.cliTimeoutMillis;
  const answer = await client.ask(ROUTES.refill, { body }, { as: prefetchResultSchema, timeoutMillis });
  return answer.kind === "answer" ? answer.value : failedRefill(describeFailure(answer.failure).join(" "));
}

/** With `json`, only the failures are shown. */
export function showRefill(result: PrefetchResult, { json }: { readonly json?: boolean }, terminal: Terminal): void {
  const faults = refillFaults(result);
  if (result.urls > 0 && !json) terminal.out(`\nRefill: ${resultLines(result).join("\n")}`);
  if (faults.length === 0 && result.urls === 0) terminal.err(NOTHING_TO_REFILL);
  if (!json) for (const note of refillNotes(result)) terminal.out(note);
  if (faults.length === 0) return;
  terminal.err("The purge holds, but the refill is incomplete. Visitors get the rest from the origin.");
  for (const fault of faults.slice(0, LIMITS.problemErrors)) terminal.err(fault);
  const more = faults.length - LIMITS.problemErrors;
  if (more > 0) terminal.err(`... and ${more} more; --json lists all.`);
}
