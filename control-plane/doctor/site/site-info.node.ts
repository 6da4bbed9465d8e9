// Collects the information that `meridian doctor` checks about a site: it finds the site's address, and requests some
// pages both through the running CDN and directly from the origin (walk.ts). Routes and origins come from the control
// API, because the configuration file may differ from what runs. But a remote API must not be able to direct secrets
// elsewhere. So a secret from an environment variable goes only to an origin for which the file or `meridian up` names
// it, and a logged-in user's cookie or a credential of `--header` only to an origin that one of them names.

import * as z from "zod";
import { originKind } from "../../../config/deployment/platform-settings.ts";
import { coversHost } from "../../../config/deployment/public-routes.ts";
import { PROBE_HEADER } from "../../../config/runtime/metrics/measuring-agent.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { isLoopback } from "../../../config/runtime/url/loopback.ts";
import { actionsSchema } from "../../../config/schema/action-schema.ts";
import { withFramework } from "../../../config/schema/frameworks.ts";
import { originGroup } from "../../../config/schema/origin-group.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { type Config, type Origin, type Route, routeSchema } from "../../../config/schema/schema.ts";
import { layersOf, withSiteActions } from "../../../config/schema/site-actions.ts";
import type { Trial } from "../../api/observe/diagnosis.ts";
import type { TopsResponse } from "../../api/observe/top.ts";
import { ROUTES } from "../../api/routes.ts";
import { isExampleOrigin } from "../../local/prepare/effective-config.ts";
import type { RunRecord } from "../../local/state/state-files.ts";
import type { ApiClient } from "../../operations/client.node.ts";
import { fetchResponse } from "../../site/fetch-response.node.ts";
import { pathAndQuery } from "../../site/response.ts";
import type { ConfigurationInfo } from "../configuration-info.ts";
import { siteOfTrial } from "../trial-checks.ts";
import type { LoginInfo } from "./login-checks.ts";
import { withoutSecrets } from "./login-cookie.ts";
import { checkForms } from "./login-origin.ts";
import { ACCESS_ADVICE, ACCESS_REFUSALS, isServedElsewhere, type ObservedUrl, type UrlPlan } from "./observation.ts";
import { credentialsOf, MIN_CREDENTIAL_LENGTH, mayLogIn, secretsIn } from "./origin-credentials.ts";
import { checkQuirks } from "./quirk-checks.ts";
import type { SiteInfo } from "./site-checks.ts";
import { visitorHeadersFor } from "./visitor-headers.ts";
import { type WalkPorts, walkAsGuests, walkAsUser } from "./walk.ts";

export interface SiteSources {
  readonly client: ApiClient;
  readonly configuration: ConfigurationInfo;
  /** The CDN that `meridian up` runs on this machine, if `client` is connected to it. */
  readonly run: RunRecord | undefined;
  readonly trial?: Trial | undefined;
  readonly hasHook?: UrlPlan["hasHook"];
  /** The first page to request, as an absolute URL or a path. The default is a page of the last route's origin. */
  readonly page: string | undefined;
  /** The visitors' country. Only a local run accepts it from a request. */
  readonly country?: string | undefined;
  /** The cookies of a logged-in user, as `name=value` pairs. */
  readonly cookies?: readonly string[] | undefined;
  /** The headers of `--header`, by lower-case name. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly environment: Readonly<NodeJS.ProcessEnv>;
  /** The CDN's statistics of real traffic, which `meridian top` shows. */
  readonly tops?: TopsResponse | undefined;
}

type RunningSettings = Pick<Config, "origins" | "routes">;

/** Requests the site as two visitors would. Returns what they got, or why the site cannot be visited. */
export async function siteInfo(sources: SiteSources): Promise<SiteInfo> {
  const notCompared = (reason: string, advice = "Name a page of the site: --url URL"): SiteInfo => ({
    kind: "not-compared",
    reason,
    advice,
  });
  const settings = await runningSettings(sources.client);
  if (settings === undefined) {
    return notCompared("the CDN's routes cannot be read", "npx meridian config diff shows why");
  }
  const door = await localDoor(sources);
  const page = sources.page ?? firstPathOf(settings.routes.at(-1)?.origin ?? "", settings);
  const start = URL.parse(page, door === undefined ? deployedSite(sources) : localSite(door, settings));
  if (start === null) return notCompared("the site's address is unknown");
  // Credentials are removed, because findings quote the URL and requests never send them.
  start.username = "";
  start.password = "";
  // A local run has no TLS.
  if (door !== undefined) start.protocol = "http:";
  const { cookies, headers = {} } = sources;
  const country = sources.country ?? (door && admittedCountry(await planOf(start, settings, sources)));
  const secrets = new Set([...(cookies ?? []), ...secretsIn(headers, start)]);
  const credentials = secretsIn(Object.fromEntries(Object.entries(headers).filter(([name]) => mayLogIn(name))), start);
  const isKnown = (origin: Origin): boolean =>
    door !== undefined || inFile(sources).some(({ url }) => url === origin.url);
  const ports: WalkPorts = {
    cdn: door ?? start.origin,
    plan: async (url) => {
      const plan = await planOf(url, settings, { ...sources, country });
      for (const pair of plan ? credentialsOf(plan) : []) secrets.add(pair);
      return plan && withGivenHeaders(plan, headers, { url, start, isKnown });
    },
    get: async (request) => {
      const from = country !== undefined && { "meridian-from": country };
      const local = request.server === door && { [PROBE_HEADER]: "?1", ...from };
      const response = await fetchResponse({ ...request, headers: { ...request.headers, ...local } });
      if (!("status" in response)) return response;
      return withoutSecrets(withoutSecrets(response, [...secrets]), credentials, MIN_CREDENTIAL_LENGTH);
    },
    now: () => epochMillis(Date.now()),
  };
  const [first, ...others] = await walkAsGuests(start, ports);
  if (first === undefined) return notCompared(`the CDN names no route for ${start}`);
  const urls = [first, ...others] as const;
  const login = cookies && (await loginInfo(cookies, urls, isKnown, ports));
  const forms = await checkForms(urls, ports.get);
  const purges = await sources.client.call(ROUTES.purges, { query: { limit: "1" } });
  const lastPurgeAt = purges.kind === "response" ? purges.value.purges[0]?.acceptedAt : undefined;
  const differingCookies = sources.tops?.cookies?.filter(({ different }) => different > 0);
  const routes = settings.routes.map(withFramework);
  const quirks = await checkQuirks(urls, routes, ports);
  const isTrialShop = urls.every(({ plan }) => isOfTrialShop(plan));
  return {
    kind: "observed",
    urls,
    isTrialShop,
    login,
    routes,
    differingCookies,
    lastPurgeAt,
    forms,
    quirks,
    traffic: sources.tops,
  };
}

/**
 * Adds the headers of `--header` to a URL's plan. Credentials are sent only for the `start` URL, because a link may
 * trigger an action in their owner's name. They go directly to an origin only if a login cookie may.
 */
export function withGivenHeaders(
  plan: UrlPlan,
  headers: Readonly<Record<string, string>>,
  { url, start, isKnown }: { readonly url: URL; readonly start: URL; readonly isKnown: (origin: Origin) => boolean },
): UrlPlan {
  const isStart = url.origin === start.origin && pathAndQuery(url) === pathAndQuery(start);
  const sent = Object.entries(headers).filter(([name]) => isStart || !mayLogIn(name));
  const [credential] = sent.find(([name]) => mayLogIn(name)) ?? [];
  const notDirect = plan.notDirect ?? (credential ? whyNoSecret(credential, url, plan.origin, isKnown) : undefined);
  return { ...plan, givenHeaders: Object.fromEntries(sent), notDirect };
}

const isOfTrialShop = ({ isTrial, origin }: UrlPlan): boolean => isTrial === true && isExampleOrigin(origin);

/** A country that the route admits, if it admits only some. */
function admittedCountry(plan: UrlPlan | undefined): string | undefined {
  const { site, route } = plan ? layersOf(plan.route) : {};
  const rules = [site, route].flatMap((actions) => actions?.access || []);
  const isAdmitted = (code: string): boolean =>
    rules.every(({ allow, deny }) => (!allow || allow.countries?.includes(code)) && !deny?.countries?.includes(code));
  return rules.flatMap(({ allow }) => allow?.countries ?? []).find((code) => code !== "XX" && isAdmitted(code));
}

/** Requests the pages again as a logged-in user. The `cookies` go only to origins that `isKnown` accepts. */
async function loginInfo(
  cookies: readonly string[],
  ofGuests: readonly [ObservedUrl, ...ObservedUrl[]],
  isKnown: (origin: Origin) => boolean,
  ports: WalkPorts,
): Promise<LoginInfo> {
  const [first] = ofGuests;
  const refusal =
    first.through[0].length === 0 || isServedElsewhere(first)
      ? { reason: "Meridian did not respond to the guests", advice: "Correct that first" }
      : whyNoCookie(first.url, first.plan, isKnown);
  if (refusal !== undefined) return { kind: "not-compared", ...refusal };
  const plan: WalkPorts["plan"] = async (url) => {
    const found = await ports.plan(url);
    return found && whyNoCookie(url, found, isKnown) === undefined ? found : undefined;
  };
  const names = cookies.map((pair) => pair.slice(0, pair.indexOf("=")));
  return { kind: "observed", names, urls: await walkAsUser(cookies, ofGuests, { ...ports, plan }) };
}

/** Why a user's login cookie must not be sent to the origin of a URL; undefined if it may be sent. */
export function whyNoCookie(
  url: URL,
  { route, origin, notDirect }: UrlPlan,
  isKnown: (origin: Origin) => boolean,
): { readonly reason: string; readonly advice: string } | undefined {
  const anotherPage = "Choose another first page with --url";
  if (notDirect !== undefined) return { advice: notDirect.advice ?? anotherPage, reason: notDirect.reason };
  if (route.actions?.request?.remove?.some((name) => name.toLowerCase() === "cookie"))
    return { reason: `the route ${route.name} removes Cookie, so its origin sees no login`, advice: anotherPage };
  return whyNoSecret("the cookie", url, origin, isKnown);
}

/** Why a user's secret must not be sent directly to the `origin` of a URL. `what` names the secret. */
function whyNoSecret(
  what: string,
  url: URL,
  origin: Origin,
  isKnown: (origin: Origin) => boolean,
): { readonly reason: string; readonly advice: string } | undefined {
  if (!isKnown(origin))
    return {
      reason: `the configuration file does not name ${origin.url}`,
      advice: "Give the CDN's own file with --config",
    };
  const { protocol, hostname } = new URL(origin.url);
  if (url.protocol === "https:" && protocol === "http:" && !isLoopback(hostname))
    return { reason: `${what} would travel to ${origin.url} unencrypted`, advice: "Give the origin an https URL" };
  return undefined;
}

async function runningSettings(client: ApiClient): Promise<RunningSettings | undefined> {
  const state = await client.call(ROUTES.config, {});
  if (state.kind === "failed") return undefined;
  const version = await client.call(ROUTES.version, { parameters: { id: state.value.version } });
  if (version.kind === "failed") return undefined;
  const { data } = runningSchema.safeParse(version.value);
  return data && withSiteActions(data);
}

const runningSchema = z.object({
  origins: z.record(z.string(), originSchema),
  routes: z.array(routeSchema),
  actions: actionsSchema.optional(),
});

/** The address at which visitors reach a CDN on this machine, its front door; undefined for any other CDN. */
async function localDoor({ client, run }: SiteSources): Promise<string | undefined> {
  if (run !== undefined) return run.frontDoor;
  const { hostname, port } = new URL(client.api);
  if (hostname === "control.localhost") return `http://localhost:${port}`;
  if (!isLoopback(hostname)) return undefined;
  // Guesses that the front door is at the API's port plus one, as for a run with another state folder. The guess is
  // right if the CDN normalizes `localhost` at that port to `127.0.0.1`.
  const door = `http://127.0.0.1:${Number(port) + 1}`;
  const result = await client.call(ROUTES.explain, { query: { url: door.replace("127.0.0.1", "localhost") } });
  return result.kind === "response" && result.value.url === `${door}/` ? door : undefined;
}

/** The site's address on this machine: the front door, or a route's host at that port if all routes name hosts. */
function localSite(door: string, { routes }: RunningSettings): string {
  if (routes.some(({ match }) => match.hosts === undefined)) return door;
  const host = routes.flatMap(({ match }) => match.hosts ?? []).find((name) => !name.startsWith("*"));
  return host === undefined ? door : `http://${host}:${new URL(door).port}`;
}

/**
 * A deployment's public address: a trial's site, or else the first host in wrangler.toml other than the control API's.
 * The file is used only if it lists that API's host.
 */
function deployedSite({ client, configuration, trial }: SiteSources): string | undefined {
  if (trial !== undefined) return siteOfTrial(trial, client.api);
  const routes = configuration.kind === "loaded" ? (configuration.settings.routes ?? []) : [];
  const patterns = routes.map((route) => (typeof route === "string" ? route : route.pattern));
  const hosts = patterns.map((pattern) => pattern.replace(/^https?:\/\//, "").replace(/\/.*/, ""));
  const control = new URL(client.api).host;
  const site = hosts.find((host) => host !== control && !host.includes("*"));
  return site !== undefined && hosts.includes(control) ? `https://${site}` : undefined;
}

async function planOf(
  url: URL,
  { origins, routes }: RunningSettings,
  sources: SiteSources,
): Promise<UrlPlan | undefined> {
  const { country, hasHook } = sources;
  const result = await sources.client.call(ROUTES.explain, { query: { url: url.href, from: country } });
  if (result.kind === "failed") return undefined;
  const { edgeAnswer: edgeResponse, originPath = pathAndQuery(url) } = result.value;
  const { name } = result.value.origin;
  const [route, origin] = [routes.find((each) => each.name === result.value.route), origins[name]];
  if (route === undefined || origin === undefined) return undefined;
  const visitorHeaders = visitorHeadersFor(url, route, sources.tops?.advice ?? []);
  const originHeaders = { ...headersOfRoute(route, url, country), ...(country && { "meridian-country": country }) };
  const lacksCountry = country === undefined && result.value.byCountry?.some((rule) => rule !== "access");
  const { password, advice: forPassword } =
    edgeResponse?.reason === "password-needed" ? passwordFor(url, route, sources) : {};
  const isTrial = sources.trial !== undefined;
  const plan = { route, origin, originPath, originHeaders, visitorHeaders, lacksCountry, password, isTrial, hasHook };
  const notDirect = (reason: string, advice?: string): UrlPlan => ({ ...plan, notDirect: { reason, advice } });
  if (edgeResponse !== undefined && password === undefined) {
    const isByCountry = result.value.byCountry?.includes("access") && ACCESS_REFUSALS.includes(edgeResponse.reason);
    return notDirect(
      `the route ${route.name} responds by itself (${edgeResponse.reason})`,
      isByCountry ? ACCESS_ADVICE : forPassword,
    );
  }
  const { configuration } = sources;
  if (
    isOfTrialShop(plan) ||
    origin.s3 !== undefined ||
    (configuration.kind === "loaded" && originKind(name, configuration.settings) !== "server")
  ) {
    return notDirect(`only Meridian can reach the origin ${name}`);
  }
  const { secretHeader } = origin;
  if (secretHeader === undefined) return plan;
  const secret = mayGetSecret(origin, sources) ? sources.environment[secretHeader.secret] : undefined;
  if (secret) return { ...plan, originHeaders: { ...plan.originHeaders, [secretHeader.name]: secret } };
  const advice = `Set ${secretHeader.secret} in the environment of this command, and give the CDN's own file with --config`;
  return notDirect(`the origin ${name} expects a secret`, advice);
}

/** The `Authorization` for a URL that needs a password, or how to provide it. */
function passwordFor(
  url: URL,
  { name }: Route,
  { configuration, environment }: SiteSources,
): { password?: string; advice?: string } {
  const secret = configuration.kind === "loaded" ? passwordSecret(configuration.config, name, url.hostname) : undefined;
  if (secret === undefined) return { advice: "Give the CDN's own file with --config, or another page with --url" };
  const value = environment[secret];
  if (!value) return { advice: `Set ${secret} in the environment of this command` };
  return { password: `Basic ${Buffer.from(`doctor:${value}`).toString("base64")}` };
}

/** The request headers that Meridian would add: the route's constant and country headers, and `X-Forwarded-Proto`. */
function headersOfRoute({ actions }: Route, { protocol }: URL, country: string | undefined): UrlPlan["originHeaders"] {
  const added = Object.entries({ ...actions?.request?.add, ...actions?.request?.set });
  const constant = added.flatMap(([name, value]) => {
    const text = typeof value === "object" && "client" in value && value.client === "country" ? country : value;
    return typeof text === "string" ? [[name.toLowerCase(), text]] : [];
  });
  return { ...(protocol === "https:" && { "x-forwarded-proto": "https" }), ...Object.fromEntries(constant) };
}

const inFile = ({ configuration }: SiteSources): Origin[] =>
  configuration.kind === "loaded" ? Object.values(configuration.config.origins) : [];

const mayGetSecret = ({ url, secretHeader }: Origin, sources: SiteSources): boolean =>
  sources.run !== undefined ||
  inFile(sources).some((own) => own.url === url && own.secretHeader?.secret === secretHeader?.secret);

// The password with which the doctor's visitors pass `actions.password`. It comes from an environment variable.
// Invariant: the configuration file names that variable, so a remote API cannot select any other.

/**
 * The name of the secret with the password for a route and host in the configuration `file`. The route's password
 * overrides the site's.
 */
function passwordSecret(file: Config, routeName: string, host: string): string | undefined {
  const route = file.routes.find(({ name }) => name === routeName);
  const layers = route && layersOf(route);
  const names = [host, ...(Object.hasOwn(file.aliases, host) ? [file.aliases[host] as string] : [])];
  const covers = (pattern: string): boolean => names.some((name) => coversHost({ pattern }, name));
  return [layers?.route.password, layers?.site.password].find((rule) => rule && (rule.hosts?.some(covers) ?? true))
    ?.secret;
}

/**
 * The path and query at which `doctor` begins without `--url`. An image server or an API may have nothing at `/`, so
 * `init` saves the path that it was given as the origin's `checkPath`. In a group of several origins that path is a
 * health check, so `/` is used instead.
 */
export function firstPathOf(name: string, config: Pick<Config, "origins">): string {
  const groups = Object.keys(config.origins).map((each) => originGroup(each, config));
  const hasOthers = groups.some((group) => group.length > 1 && group.includes(name));
  const path = config.origins[name]?.checkPath ?? "/";
  // A path that starts with `//` would resolve to another host.
  return hasOthers || path.startsWith("//") ? "/" : path;
}
