// `meridian prefetch`: warms URLs, or those of a sitemap, before clients arrive. With --wait it runs until all are
// done, and requests again those that one request did not cover; without, it exits once the work has begun. Exit 3: not
// all are warm.

import type { Command } from "commander";
import { LIMITS } from "../../../../config/limits.ts";
import { bytes } from "../../../../config/runtime/units.ts";
import type { RegionId } from "../../../../config/runtime/world/regions.ts";
import type { PrefetchResult } from "../../../api/prefetch/lines.ts";
import { PrefetchSum } from "../../../api/prefetch/result.ts";
import type { Given } from "../../../api/route.ts";
import { ROUTES } from "../../../api/routes.ts";
import type { ApiClient } from "../client.node.ts";
import { addCommonOptions, type CommonOptions, connect, fail } from "../common-options.node.ts";
import { EXIT } from "../exit-codes.ts";
import type { CommandFailure } from "../failure.ts";
import { CLI_LIMITS } from "../limits.ts";
import { siteUrl } from "../local-run.node.ts";
import { processTerminal, type Terminal } from "../terminal.node.ts";
import { formatBytes } from "../text/measures.ts";
import { progressBar } from "../text/progress-bar.node.ts";

interface PrefetchOptions extends CommonOptions {
  readonly sitemap?: string;
  readonly regions?: string;
  readonly from?: string;
  readonly after?: string;
  readonly wait?: boolean;
}

/** Adds `prefetch`. */
export function register(program: Command, terminal: Terminal = processTerminal()): void {
  const command = program
    .command("prefetch [urls...]")
    .description("load URLs into regions' caches before clients request them")
    .option("--sitemap <url>", "also the URLs of this sitemap or sitemap index")
    .option("--regions <list>", "comma-separated regions (default: all)")
    .option(
      "--from <place>",
      "as a client at this country, IP address or latitude,longitude; in its region, unless --regions is given",
    )
    .option("--after <receipt>", "a purge's id: responses older than that purge do not count as warm")
    .option("--wait", "wait until it is done")
    .addHelpText(
      "after",
      `
Examples:
  npx meridian prefetch https://shop.example/ https://shop.example/products/7 --wait
  npx meridian prefetch --sitemap https://shop.example/sitemap.xml --regions weur,apac --wait

Exit codes: 0 done, 1 failed or nothing is warm, 2 bad usage, 3 not all of it is warm.`,
    )
    .action((urls: string[], _options: unknown, self: Command) => run(self, urls, terminal));
  addCommonOptions(command);
}

type PrefetchArguments = Given<typeof ROUTES.prefetch>["body"];
async function run(command: Command, urls: readonly string[], terminal: Terminal): Promise<void> {
  const options = command.optsWithGlobals<PrefetchOptions>();
  if (urls.length === 0 && options.sitemap === undefined) {
    command.error("error: give URLs, or a sitemap with --sitemap");
  }
  const rest = {
    // The API rejects unknown regions and lists the known ones.
    regions: options.regions?.split(",").map((region) => region.trim() as RegionId),
    from: options.from,
    after: options.after,
  };
  const client = connect(command, options, terminal);
  const whole = (url: string): string => siteUrl(url, client.api, terminal.folder);
  const { sitemap } = options;
  const first = { urls: urls.map(whole), ...rest, sitemap: sitemap === undefined ? undefined : whole(sitemap) };
  const bar = terminal.watched && options.wait ? progressBar("warming") : undefined;
  try {
    const { failure, ...report } = await follow(client, { first, rest, wait: options.wait === true }, (done, total) => {
      if (done === 0) bar?.start(total, 0);
      else bar?.update(done);
    });
    bar?.stop();
    if (failure !== undefined) return fail(failure, options, terminal);
    show(report, options, terminal);
  } finally {
    await client.close();
  }
}

/** The first request, the arguments that its repetitions share, and whether to wait until all is done. */
interface PrefetchRun {
  readonly first: PrefetchArguments;
  readonly rest: PrefetchArguments;
  readonly wait: boolean;
}

/** What the command has learned from the API's lines. */
interface PrefetchReport {
  readonly result: PrefetchResult;
  /** Hosts in sitemaps whose paths were requested at the sitemap's own host. */
  readonly publicHosts: Set<string>;
  /** URLs that the first request leaves to later ones. */
  deferred: number;
}

/**
 * With `wait`, repeats the request until nothing is left; otherwise requests once and returns when the work has begun.
 */
async function follow(
  client: ApiClient,
  { first, rest, wait }: PrefetchRun,
  onProgress: (done: number, total: number) => void,
): Promise<PrefetchReport & { readonly failure: CommandFailure | undefined }> {
  const sum = new PrefetchSum();
  const report: PrefetchReport = { result: sum.result, publicHosts: new Set(), deferred: 0 };
  let done = 0;
  let hasBegun = false;
  for (let body: PrefetchArguments | undefined = first; body !== undefined; ) {
    let left: readonly string[] | undefined;
    // A visit may be silent for as long as its earlier variants, one more request and its body may take.
    const longest = 2 * LIMITS.requestBudgetMillis + LIMITS.warmBodyMillis + CLI_LIMITS.cliTimeoutMillis;
    const failure = await client.follow(ROUTES.prefetch, { body }, longest, (line) => {
      sum.add(line);
      if (line.kind === "ended") left = line.left;
      if (line.kind === "sitemap" && line.publicHost !== undefined) report.publicHosts.add(line.publicHost);
      if (line.kind === "began" && !hasBegun) {
        report.deferred = line.urls - line.visits / line.regions;
        if (!wait) report.result.omitted = line.omitted ?? 0;
        hasBegun = true;
        onProgress(0, line.urls * line.regions);
      }
      if (line.kind === "visited" || ("region" in line && line.region !== undefined)) onProgress(++done, 0);
      return line.kind === "began" && !wait ? "enough" : "more";
    });
    if (failure !== undefined) return { ...report, failure };
    if (!wait && hasBegun) break;
    if (left === undefined) return { ...report, failure: interrupted(client.api) };
    body = left.length > 0 ? { ...rest, urls: left } : undefined;
  }
  return { ...report, failure: undefined };
}

const interrupted = (api: string): CommandFailure => ({
  kind: "unreachable",
  api,
  code: "broke-off",
  detail:
    "the response ended before the prefetch finished; warm URLs stay warm, and a repeated request continues from there",
});

const extentOf = (urls: number, regions: number): string =>
  `${urls} ${urls === 1 ? "URL" : "URLs"} in ${regions} ${regions === 1 ? "region" : "regions each"}`;

function show({ result, publicHosts, deferred }: PrefetchReport, options: PrefetchOptions, terminal: Terminal): void {
  const { urls, regions, warm, failed, unstored, omitted, failures } = result;
  for (const host of publicHosts) terminal.err(`The sitemap names ${host}: its paths are requested at this CDN.`);
  if (options.wait) terminal.out(options.json ? JSON.stringify(result) : resultLines(result).join("\n"));
  else {
    const started = urls === 0 ? "Nothing was started." : `Started: ${extentOf(urls - deferred, regions)}.`;
    terminal.out(options.json ? JSON.stringify({ urls, regions }) : started);
    const most = LIMITS.prefetchUnheardMillis / 1000;
    if (urls > 0)
      terminal.err(`It continues in the background for at most ${most} s. Use --wait to wait for the result.`);
    if (deferred > 0) terminal.err(`${deferred} more are requested only with --wait.`);
    if (omitted > 0) terminal.err(omittedText(omitted));
  }
  // Each region reports the same reason for a URL.
  const reasons = [...new Set(failures.map(({ url, detail }) => `${url}: ${detail}`))];
  for (const reason of reasons.slice(0, LIMITS.problemErrors)) terminal.err(reason);
  if (reasons.length > LIMITS.problemErrors) {
    terminal.err(`... and ${reasons.length - LIMITS.problemErrors} more; --wait --json lists all.`);
  }
  const missing = failed + unstored + omitted + failures.length + (options.wait ? 0 : deferred);
  if ((options.wait ? warm : urls) === 0) terminal.exit(EXIT.failed);
  else terminal.exit(missing > 0 ? EXIT.partial : EXIT.done);
}

const omittedText = (omitted: number): string =>
  `${omitted} left out: one prefetch takes at most ${LIMITS.prefetchUrls} URLs.`;

function resultLines(result: PrefetchResult): string[] {
  const { urls, regions, warm, alreadyWarm, unstored, passedOver, failed, omitted } = result;
  const read = formatBytes(bytes(result.bytes));
  const lines = [`${warm} warm (${alreadyWarm} already were), ${read} read; ${extentOf(urls, regions)}.`];
  if (unstored > 0) lines.push(`${unstored} answered but not stored: the origin or the route forbids it.`);
  if (passedOver > 0) lines.push(`${passedOver} skipped: the route stores nothing, or is restricted to other regions.`);
  if (failed > 0) lines.push(`${failed} failed.`);
  if (omitted > 0) lines.push(omittedText(omitted));
  return lines;
}
