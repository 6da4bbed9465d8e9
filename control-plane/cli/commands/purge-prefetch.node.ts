// `meridian purge --prefetch`: fetches a build's files after the purge, and checks that they will outlast the next one.
// The purge is already accepted, so a failure here never hides its receipt.
// Problems go to standard error, also with `--json`.

import type { PrefetchResult } from "../../api/prefetch/lines.ts";
import { listedUrls, partsOf } from "../../api/prefetch/prefetch-run.ts";
import { buildErrors, buildWarnings, INCOMPLETE_BUILD, isBuildCached } from "../../client/build-files.ts";
import type { Listed } from "../../lists/read-list.ts";
import { sendPrefetch } from "../../operations/send-prefetch.node.ts";
import { type PurgeCall, sendDryRun } from "../../operations/send-purge.node.ts";
import { type CommonOptions, fail } from "../common-options.node.ts";
import type { Terminal } from "../terminal.node.ts";
import { firstErrors, resultLines } from "../text/prefetch-text.ts";

interface Build {
  readonly urls: readonly string[];
  /** The purge's id. */
  readonly after: string | undefined;
}

/** Fetches the build's files in every region, and prints the result. */
export async function prefetchBuild(
  purge: PurgeCall,
  { urls, after }: Build,
  options: CommonOptions,
  terminal: Terminal,
): Promise<{ readonly result: PrefetchResult; readonly isComplete: boolean }> {
  const order = { parts: partsOf(listedUrls(urls), []), rest: { after }, wait: true };
  const { result, failure } = await sendPrefetch(purge.client, order, () => undefined);
  if (!options.json) terminal.out(`\nPrefetch: ${resultLines(result).join("\n")}`);
  if (failure !== undefined) {
    fail(failure.cause, { ...options, json: false }, terminal);
    terminal.err("The purge holds, but the prefetch did not finish.");
    return { result, isComplete: false };
  }
  if (isBuildCached(result)) {
    for (const warning of await buildWarnings(urls, (prefixes) => countUnspared(purge, prefixes)))
      terminal.err(`warning: ${warning}`);
    return { result, isComplete: true };
  }
  terminal.err(INCOMPLETE_BUILD);
  for (const line of firstErrors(buildErrors(result))) terminal.err(line);
  return { result, isComplete: false };
}

/** Throws if the dry run fails. */
async function countUnspared(purge: PurgeCall, prefixes: readonly Listed[]): Promise<number> {
  const body = { everything: false, soft: false, keepImmutable: true };
  const { responses } = await sendDryRun({ ...purge, body, batches: [prefixes], onProgress: () => undefined });
  const [response] = responses;
  if (response === undefined) throw new Error("the dry run failed");
  return response.value.entries;
}
