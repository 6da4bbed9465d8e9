// `meridian doctor`: checks this machine, the configuration, its origins, and the CDN that runs here or at `--api`, and
// compares the site with and without that CDN. A deployment also probes its platform. Each finding has advice. Exit
// codes: 0 no problem (warnings do not count), 1 a problem, 2 bad usage, 3 the page of `--url` or the cookie's login
// was not compared.

import type { Command } from "commander";
import { allRoutes, openOrigins } from "../../../config/deployment/platform-settings.ts";
import { isLoopback } from "../../../config/runtime/url/loopback.ts";
import { regionsOf } from "../../../config/schema/places.ts";
import type { Diagnosis } from "../../api/observe/diagnosis.ts";
import { ROUTES } from "../../api/routes.ts";
import { checkConfiguration } from "../../deploy/checks/configuration-checks.ts";
import {
  checkCdn,
  checkExpiry,
  checkImages,
  checkOwnCode,
  checkReach,
  checkRefusedPurges,
} from "../../doctor/cdn-checks.ts";
import { type CheckResult, warning } from "../../doctor/check-result.ts";
import { checkDetours, checkSharedPages } from "../../doctor/help-checks.ts";
import { checkMachine } from "../../doctor/machine-checks.ts";
import { checkOrigins } from "../../doctor/origin-checks.ts";
import { checkPlainHttp } from "../../doctor/plain-http-checks.ts";
import { checkProbes } from "../../doctor/probe-checks.ts";
import { checkShields } from "../../doctor/shield-checks.ts";
import { loginCookiesIn } from "../../doctor/site/login-cookie.ts";
import { checkOutage } from "../../doctor/site/outage-checks.ts";
import { adviceOnSite, checkSite, type SiteInfo, whatWasNotCompared } from "../../doctor/site/site-checks.ts";
import { checkTrial, isOpenQuestion } from "../../doctor/trial-checks.ts";
import { countryNamed } from "../../input/place-names.ts";
import { whyNoPlace } from "../../latency/places.ts";
import { readRun } from "../../local/installation.node.ts";
import type { RunRecord } from "../../local/state/state-files.ts";
import { isAlive } from "../../local/supervision/processes.node.ts";
import type { ApiClient } from "../../operations/client.node.ts";
import { OPERATION_LIMITS } from "../../operations/limits.ts";
import {
  type CdnKind,
  findUndeployed,
  undeployedLines,
} from "../../operations/protection/undeployed-protection.node.ts";
import { CONFIG_NAME } from "../../package/locations.node.ts";
import { fetchResponse } from "../../site/fetch-response.node.ts";
import { addCommonOptions, type CommonOptions, connect } from "../common-options.node.ts";
import { EXIT } from "../exit-codes.ts";
import { type GivenHeaders, readHeaderOptions } from "../header-option.ts";
import { repeated } from "../option-values.node.ts";
import { processTerminal, type Terminal } from "../terminal.node.ts";
import { doctorText } from "../text/doctor-text.node.ts";

interface DoctorOptions extends CommonOptions {
  readonly config?: string;
  readonly url?: string;
  readonly from?: string;
  readonly cookie?: string;
  readonly header?: readonly string[];
  readonly verbose?: boolean;
}

const NO_CDN: SiteInfo = {
  kind: "not-compared",
  reason: "no running CDN has responded",
  advice:
    "To compare the site with and without Meridian, run this again while npx meridian up runs, or with --api and a token",
};

export function register(program: Command, terminal: Terminal = processTerminal()): void {
  addCommonOptions(
    program
      .command("doctor")
      .option("--config <file>", `configuration file (default: ${CONFIG_NAME})`)
      .option(
        "--url <url>",
        "the first page to compare, as a URL or a path (default: the page that init inspected, or /)",
      )
      .option("--from <country>", "the visitors' country; for a deployment, give this machine's country")
      .option("--cookie <name=value>", "also compare pages with this login cookie (default: MERIDIAN_COOKIE)")
      .option("--header <line>", "a request header that the visitors send, repeatable", repeated)
      .option("--verbose", "also show the details of passed checks"),
  )
    .addHelpText(
      "after",
      `
Examples:
  npx meridian doctor
      Check this machine, and the local run if there is one.
  npx meridian doctor --url /shop/
      Start at another page.
  npx meridian doctor --url /api/teas --header "X-Requested-With: fetch"
      Check data that the origin sends only with a header.
  npx meridian doctor --cookie "sid=..."
      Check also as a logged-in user. The variable MERIDIAN_COOKIE keeps the cookie off the command line.
  npx meridian doctor --api http://control.localhost:8787
      Check wrangler dev.
  npx meridian doctor --api https://cdn-control.example.com
      Check a deployment. That needs a token with the admin scope.
  npx meridian doctor --json | jq ".results[].severity"

Exit codes: 0 no problem, 1 a problem, 2 bad usage, 3 the page of --url or the cookie's login was not compared.
Warnings do not affect it.`,
    )
    .action((_options: unknown, command: Command) => doctor(command, terminal));
}

async function doctor(command: Command, terminal: Terminal): Promise<void> {
  const options = command.optsWithGlobals<DoctorOptions>();
  const { url: page } = options;
  if (page !== undefined && !/^\/(?![/\\])/.test(page) && !(/^https?:\/\//.test(page) && URL.canParse(page))) {
    command.error(`error: --url takes an http or https URL, or a path such as /shop/, not "${page}"`);
  }
  const country = options.from === undefined ? undefined : countryNamed(options.from);
  if (options.from !== undefined && country === undefined)
    command.error(`error: --from: ${whyNoPlace(options.from, "a country's code or name, such as DE or Germany")}`);
  const cookies = givenCookies(command, options, terminal);
  const headers = givenHeaders(command, options);
  const client = connect(command, options, terminal);
  const begin = (what: string): void => {
    if (terminal.watched) terminal.err(`Checking ${what} ...`);
  };
  // Imported here, so that the other commands do not load wrangler and a browser's driver.
  const [{ configurationInfo }, { machineInfo }, { originInfo }, { platformInfo }, { siteInfo }] = await Promise.all([
    import("../../deploy/configuration-info.node.ts"),
    import("../../doctor/machine-info.node.ts"),
    import("../../doctor/origin-info.node.ts"),
    import("../../doctor/platform-info.node.ts"),
    import("../../doctor/site/site-info.node.ts"),
  ]);

  begin("the configuration");
  const run = liveRun(terminal.folder);
  const configuration = await configurationInfo(options.config, new URL(client.api).hostname);
  const loaded = configuration.kind === "loaded" ? configuration : undefined;
  const config = loaded?.config;
  begin("the origins");
  const origins = loaded ? await originInfo(openOrigins(loaded.config, loaded.settings)) : [];
  begin(`the CDN at ${client.api}`);
  const result = await client.call(ROUTES.diagnosis, {}, { timeoutMillis: OPERATION_LIMITS.diagnosisMillis });
  const diagnosis = result.kind === "response" ? result.value : undefined;
  const trial = diagnosis?.trial;
  const counted = diagnosis && (await client.call(ROUTES.top, {}));
  const tops = counted?.kind === "response" ? counted.value : undefined;
  const regions = diagnosis && (await client.call(ROUTES.regions, {}));
  const expiring = regions?.kind === "response" ? checkExpiry(regions.value) : [];
  const purges = [...(tops === undefined ? [] : checkRefusedPurges(tops)), ...expiring];
  const stats = diagnosis && (await client.call(ROUTES.stats, {}));
  const images = stats?.kind === "response" ? checkImages({ originalImages: stats.value.originalImages }) : [];
  begin("the site with and without Meridian");
  const ownRun = run?.control === client.api ? run : undefined;
  const sources = {
    client,
    configuration,
    run: ownRun,
    trial,
    page,
    country,
    cookies,
    headers,
    tops,
    hasHook: diagnosis?.ownCode?.includes("fetchOrigin"),
    environment: terminal.environment,
  };
  const visited = diagnosis ? await siteInfo(sources) : NO_CDN;
  const advice = adviceOnSite(visited);
  const site = checkSite(visited, advice);
  const isProbed = diagnosis !== undefined && isDeployment(client.api, diagnosis);
  const hasZone = isProbed && trial === undefined;
  const plain = hasZone && visited.kind === "observed" ? await checkPlainHttp(visited.urls[0].url, fetchResponse) : [];
  if (isProbed) begin("the platform");
  const platform = isProbed ? checkProbes(await platformInfo(client, visited, trial)) : [];
  const shields = isProbed ? await shieldResults(client, diagnosis, begin) : [];
  const protection = diagnosis ? await checkProtection(client, ownRun ? "local-run" : "deployment") : [];
  await client.close();

  const isNamed = options.api !== undefined || terminal.environment.MERIDIAN_API !== undefined || run !== undefined;
  const runsOn = isLoopback(new URL(client.api).hostname) ? "machine" : "platform";
  const isOther = diagnosis !== undefined || runsOn === "platform";
  const machineResults = async (): Promise<CheckResult[]> => {
    begin("this machine");
    const machine = await machineInfo(config ? regionsOf(config) : [], ownRun ?? (isOther ? "other" : (run ?? "none")));
    return checkMachine({ ...machine, memoryMiB: config?.memoryMiB });
  };
  const results = [
    ...checkSharedPages(visited),
    ...(config ? checkDetours(config) : []),
    ...(trial ? [checkTrial(trial)] : await machineResults()),
    ...checkConfiguration(configuration, trial ? "trial" : isProbed ? "platform" : runsOn),
    ...checkOwnCode(diagnosis?.ownCode, loaded?.settings ?? {}),
    ...checkOrigins(origins, loaded && !trial ? allRoutes(loaded.settings) : []),
    ...(result.kind === "response"
      ? [
          ...checkCdn({ diagnosis: result.value, runsOn }),
          ...protection,
          ...purges,
          ...images,
          ...platform,
          ...shields,
          ...site,
          ...checkOutage(visited),
          ...plain,
        ]
      : [...site, checkReach(result.failure, isNamed)]),
  ];
  const format = { ...options, isShown: trial && isOpenQuestion };
  terminal.out(options.json ? JSON.stringify({ results, advice, diagnosis }) : doctorText(results, format, terminal));
  const missing = (options.url ?? cookies) === undefined ? undefined : whatWasNotCompared(visited);
  const reason = visited.kind === "not-compared" ? `: ${visited.reason}` : "";
  if (missing !== undefined)
    terminal.err(`${missing === "page" ? (page ?? "The first page") : "The login"} was not compared${reason}.`);
  if (results.some(({ severity }) => severity === "problem")) return terminal.exit(EXIT.failed);
  terminal.exit(missing === undefined ? EXIT.done : EXIT.partial);
}

/** Checks the choice of shields by timing the origins from each region. Skipped if there is only one region. */
async function shieldResults(
  client: ApiClient,
  { nodes }: Diagnosis,
  begin: (what: string) => void,
): Promise<CheckResult[]> {
  if (new Set(nodes.map(({ region }) => region)).size < 2) return [];
  begin("the way from each region to the origins");
  return checkShields(await client.call(ROUTES.originTimes, {}, { timeoutMillis: OPERATION_LIMITS.diagnosisMillis }));
}

/**
 * The `name=value` pairs of `--cookie` or MERIDIAN_COOKIE. A usage error does not quote the text, which may be secret.
 */
function givenCookies(command: Command, { cookie }: DoctorOptions, terminal: Terminal): readonly string[] | undefined {
  const text = cookie ?? terminal.environment.MERIDIAN_COOKIE;
  if (text === undefined) return undefined;
  const name = cookie === undefined ? "MERIDIAN_COOKIE" : "--cookie";
  return (
    loginCookiesIn(text) ??
    command.error(`error: ${name} takes name=value, or several with "; " between them, as in a browser's Cookie header`)
  );
}

/** The headers of `--header`. A cookie has its own option, because a logged-in user must not follow every link. */
function givenHeaders(command: Command, { header }: DoctorOptions): GivenHeaders {
  const read = readHeaderOptions(header);
  if (read.kind === "invalid") return command.error(`error: ${read.detail}`);
  if ("cookie" in read.headers)
    command.error("error: --header takes no Cookie. Give it with --cookie or MERIDIAN_COOKIE");
  return read.headers;
}

/**
 * Whether the CDN runs on Cloudflare, unlike a local run (which reports no version) or `wrangler dev`. A loopback
 * address does not show that, because it may be a tunnel.
 */
function isDeployment(api: string, { edge }: Diagnosis): boolean {
  const { hostname } = new URL(api);
  return !isLoopback(hostname) || (edge.version !== undefined && hostname !== "control.localhost");
}

/** The contents of `run.json`, if the process of `meridian up` is still alive. */
function liveRun(folder: string): RunRecord | undefined {
  const run = readRun(folder);
  return run !== undefined && isAlive(run.launcherPid) ? run : undefined;
}

/**
 * Warns if the active version has dropped a deployed server, or has other guards than the deployed ones. A failed call
 * is ignored, because other checks report it.
 */
async function checkProtection(client: ApiClient, cdn: CdnKind): Promise<CheckResult[]> {
  const state = await client.call(ROUTES.config, {});
  const found = state.kind === "response" ? await findUndeployed(client, state.value.version) : undefined;
  if (found === undefined) return [];
  const [detail = "", ...advice] = undeployedLines(found, cdn);
  return [warning("protection", detail, advice.join("\n"))];
}
