// A deployment to an account: what can be refused is refused before the upload. Afterwards it removes routes that are
// left over, and checks that each host reaches the new version. Every step can be repeated, and every failure says what
// is live. It never prints or replaces a secret that is set. A new admin token is shown before the upload, so that no
// interruption can lose it.

import { randomBytes } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import { whyNoCertificate } from "../../../config/deployment/origin-reach.ts";
import {
  entrancesOf,
  fileOf,
  namedHosts,
  originKind,
  type PlatformSettings,
  publicRoutes,
} from "../../../config/deployment/platform-settings.ts";
import { type PublicRoute, ROUTES_VARIABLE, siteRoutes } from "../../../config/deployment/public-routes.ts";
import { REQUIRED_SECRETS, secretsNeeded } from "../../../config/schema/secrets.ts";
import { isAttended } from "../../input/attended.ts";
import { withDocumentPaths } from "../../package/locations.node.ts";
import { fetchResponse } from "../../site/fetch-response.node.ts";
import { pathAndQuery } from "../../site/response.ts";
import { type Account, openAccount } from "../account/account.node.ts";
import { accountHosts, removeLeftOver } from "../account/attachments.node.ts";
import { type AccountHosts, conflictsIn, leftOver } from "../account/attachments.ts";
import { describeUnread, keptVariables, liveWorker } from "../account/live-worker.node.ts";
import { describeFailure, describeToken, type LiveWorker, wayBack } from "../account/what-is-live.ts";
import { arrivalPorts, hostConnector } from "../arrival/arrival.node.ts";
import { type HostTarget, type SoughtDeployment, targetsOf, verdictOn } from "../arrival/arrival.ts";
import { type HitPorts, reportHit } from "../arrival/first-hit.ts";
import { reportShields } from "../arrival/time-origins.node.ts";
import { routesVariable } from "../checks/host-checks.ts";
import { describeMissingSecrets, type LocalSecret } from "../secrets/missing-secrets.ts";
import { makeToken } from "../secrets/new-token.node.ts";
import { compareHooks, type Hooked } from "./changed-hook.node.ts";
import { whyDomainsAreUnsafe, whyWorkersDevOpens } from "./side-effects.node.ts";
import { upload } from "./upload.node.ts";

/** For a first deployment. Cloudflare goes on accepting the site's purges. */
const MOVE_PURGES =
  "Purges that are sent to Cloudflare now succeed and remove nothing. Send them to Meridian: docs/deploying.md";

/** What is to be deployed. */
export interface Publication extends Hooked {
  /** Whether the deployment's own secrets are created where they are missing. */
  readonly newSecrets: boolean;
  /** Those that the team's own code needs. */
  readonly localSecrets: readonly LocalSecret[];
  /** A `person` at a terminal needs no `newSecrets` for a first deployment, and is shown a hit and the dashboard. */
  readonly audience: "person" | "pipeline";
}

type Output = Readonly<Record<"out" | "err", (line: string) => void>>;

/** `usage`: the configuration cannot be deployed as it is. */
export type DeployOutcome = "done" | "failed" | "usage";

/** The options of `wrangler deploy` for an environment. */
export function wranglerOptions(settings: PlatformSettings): string[] {
  const routes = routesVariable(settings);
  return [
    "--env",
    settings.environment ?? "",
    ...(routes === undefined ? [] : ["--var", `${ROUTES_VARIABLE}:${routes}`]),
  ];
}

/** Deploys, and checks the result. */
export async function publish(asked: Publication, output: Output): Promise<DeployOutcome> {
  const { settings, audience } = asked;
  const { name = "" } = settings;
  const fail = (lines: readonly string[]): DeployOutcome => {
    for (const line of lines) output.err(line);
    return "failed";
  };
  const account = await openAccount(settings);
  if (!("call" in account)) return fail([...account, "Nothing was deployed."]);
  const read = await liveWorker(account, name);
  if (read.kind === "failed") return fail([...describeUnread(read, settings), "Nothing was deployed."]);
  const before = read.value;
  const isFirst = before.migration === undefined;
  const wanted = { ...asked, newSecrets: asked.newSecrets || (isFirst && audience === "person") };
  const { hosts: hostsBefore, obstacles } = await inspect(account, wanted, before);
  if (obstacles.length > 0) return fail([...obstacles, "Nothing was deployed."]);

  const hooks = await compareHooks(account, wanted, before);
  const { secrets, newToken } = wanted.newSecrets ? createSecrets(before, output) : NO_SECRETS;
  const result = await upload(account.id, [...wranglerOptions(settings), ...hooks.options], secrets);
  if (result.kind === "failed") {
    const again = await liveWorker(account, name);
    const after = again.kind === "value" ? again.value : undefined;
    const token = "API_TOKENS" in secrets ? [describeToken(after)] : [];
    // The next run would find the new hook live, and ask for no purge.
    const purge = after?.versions.join() === before.versions.join() ? [] : hooks.advice;
    return fail([...describeFailure(result.code, { before, after }, settings), ...purge, ...token]);
  }

  const { hosts, faults } = await settleRoutes(account, settings, { hosts: hostsBefore, wasLive: !isFirst }, output);
  const devNames = result.targets.filter((target) => /^https:\/\/[^/]+\.workers\.dev$/.test(target));
  const routes: PublicRoute[] = [
    ...publicRoutes(settings),
    ...leftOver(hosts, settings).filter(() => isLeftToDashboard(settings)),
    ...devNames.map((pattern) => ({ pattern, kind: "domain" }) as const),
  ];
  const checked = await checkArrival(routes, wanted, { worker: name, version: result.version, hosts }, output);
  const problems = [...faults, ...checked.faults];
  const token = "API_TOKENS" in secrets ? ["Keep the admin token above: it is not shown again."] : [];
  const back = wayBack(before, settings);
  if (back.length === 0)
    back.push(withDocumentPaths("There is no version to roll back to. To take Meridian off a host: docs/deploying.md"));
  if (problems.length > 0) {
    const repeat = "Correct that, and repeat the same command.";
    return fail([
      `Version ${result.version} is live, but:`,
      ...problems.map((line) => `  ${line}`),
      repeat,
      ...hooks.advice,
      ...token,
      ...back,
    ]);
  }
  // An environment without a site has no misses.
  if (siteRoutes(routes, entrancesOf(settings, wanted.config).controlHost).length > 0)
    await reportShields(wanted.config, { api: checked.api, newToken }, output);
  const doubt =
    checked.unverified === 0
      ? ""
      : " Open the hosts that are not verified in a browser: their responses must have Meridian-Request-Id.";
  const purges = isFirst ? [withDocumentPaths(MOVE_PURGES)] : hooks.advice;
  for (const line of [`Deployed version ${result.version}.${doubt}`, ...purges, ...token, ...back]) output.out(line);
  if (audience === "person") await showResult(checked, output);
  return "done";
}

/** The last lines for a person: a hit on the site, and the dashboard's address. */
async function showResult({ site, dashboard }: Arrivals, { out }: Output): Promise<void> {
  const connect = hostConnector();
  const visit: HitPorts["visit"] | undefined =
    connect &&
    ((url, fields) =>
      fetchResponse({ server: url.origin, path: pathAndQuery(url), fields }, { dispatcher: connect() }));
  const lines = site === undefined || visit === undefined ? [] : await reportHit(site, { visit, pause: setTimeout });
  if (dashboard !== undefined) lines.push(`The dashboard, which asks for a token: ${dashboard}`);
  for (const line of lines.length === 0 ? [] : ["", ...lines]) out(line);
}

/** The account's hosts, and the lines that say why nothing may be uploaded. */
async function inspect(
  account: Account,
  wanted: Publication,
  before: LiveWorker,
): Promise<{ readonly hosts: AccountHosts; readonly obstacles: readonly string[] }> {
  const { config, settings } = wanted;
  const { routes, controlHost } = entrancesOf(settings, config);
  // No origin may keep Meridian from being taken off a site.
  const origins = siteRoutes(routes, controlHost).length === 0 ? [] : Object.entries(config.origins);
  const certified = origins.filter(([name]) => originKind(name, settings) === "certificate");
  const servers = certified.map(([, { url }]) => new URL(url).hostname);
  const hosts = await accountHosts(account, settings, servers);
  const proxied = hosts.records.filter(({ isProxied }) => isProxied).map(({ name }) => name);
  const obstacles = [
    ...(await missingSecrets(account, wanted, before)),
    ...conflictsIn(hosts, settings),
    ...certified.flatMap(([, origin]) => whyNoCertificate(origin, proxied) ?? []).map(({ detail }) => `${detail}.`),
    ...(isAttended(process) ? [] : await whyDomainsAreUnsafe(account, settings, hosts)),
    // A first deployment without routes has no other name.
    ...(before.migration === undefined ? [] : await whyWorkersDevOpens(account, settings, hosts)),
  ];
  return { hosts, obstacles };
}

async function missingSecrets(account: Account, wanted: Publication, { secrets }: LiveWorker): Promise<string[]> {
  const { config, settings, newSecrets, localSecrets } = wanted;
  const present = [...secrets, ...(newSecrets ? REQUIRED_SECRETS : [])];
  const kept = localSecrets.length === 0 ? [] : await keptVariables(account, settings);
  const ofCode = localSecrets.map(({ name }) => name).filter((name) => !kept.includes(name));
  const needed = new Set([...secretsNeeded(config), ...(settings.secrets?.required ?? []), ...ofCode]);
  const missing = [...needed].filter((name) => !present.includes(name));
  return missing.length === 0 ? [] : describeMissingSecrets(missing, settings, localSecrets);
}

interface CreatedSecrets {
  readonly secrets: Record<string, string>;
  /** The admin token, if `API_TOKENS` is among them. */
  readonly newToken?: string;
}

const NO_SECRETS: CreatedSecrets = { secrets: {} };

/** Those of the deployment's own secrets that are not set. */
function createSecrets({ secrets: present }: LiveWorker, output: Output): CreatedSecrets {
  const secrets: Record<string, string> = {};
  const kept = REQUIRED_SECRETS.filter((name) => present.includes(name));
  if (kept.length > 0) output.err(`Already set, and kept: ${kept.join(", ")}.`);
  if (!kept.includes("CLUSTER_KEY")) secrets.CLUSTER_KEY = randomBytes(32).toString("base64url");
  if (kept.includes("API_TOKENS")) return { secrets };
  const { token, record } = makeToken({ name: "admin", scopes: ["admin"] });
  output.out(`The admin token of this deployment, shown only once: ${token}`);
  return { secrets: { ...secrets, API_TOKENS: JSON.stringify([record]) }, newToken: token };
}

const listsRoutes = ({ routes, route }: PlatformSettings): boolean => routes !== undefined || route !== undefined;

/** wrangler's way to keep the routes in the dashboard. */
const isLeftToDashboard = (settings: PlatformSettings): boolean =>
  !listsRoutes(settings) && settings.workers_dev === false;

/** Makes the Worker's routes those of the file. A file without any list removes nothing. */
async function settleRoutes(
  account: Account,
  settings: PlatformSettings,
  { hosts: before, wasLive }: { readonly hosts: AccountHosts; readonly wasLive: boolean },
  output: Output,
): Promise<{ readonly hosts: AccountHosts; readonly faults: readonly string[] }> {
  const uploaded = await accountHosts(account, settings);
  if (isLeftToDashboard(settings)) return { hosts: uploaded, faults: [] };
  const { hosts, refusals } = listsRoutes(settings)
    ? await removeLeftOver(account, settings, uploaded)
    : {
        hosts: uploaded,
        refusals: [`${fileOf(settings)} has no routes: list it there, or write routes = [] and workers_dev = false`],
      };
  const remaining = leftOver(hosts, settings).map(({ pattern }) => pattern);
  const reason = refusals.length === 0 ? "" : ` (${[...new Set(refusals)].join("; ")})`;
  const faults = remaining.map(
    (pattern) =>
      `${pattern} is not removed and still leads to Meridian${reason}. Cloudflare's dashboard can remove it.`,
  );
  for (const { pattern, kind } of leftOver(before, settings).filter((one) => !remaining.includes(one.pattern))) {
    const gap = hosts.gaps.find((one) => one.kind === kind);
    if (gap === undefined) output.out(`Removed ${pattern}, which ${fileOf(settings)} does not list.`);
    else faults.push(`${pattern} may still lead to Meridian: Cloudflare did not list the ${kind}s (${gap.detail}).`);
  }
  // wrangler has replaced all of a kind that the file lists.
  const gap = hosts.gaps.find(({ kind }) => !publicRoutes(settings).some((route) => route.kind === kind));
  if (gap !== undefined && faults.length === 0 && listsRoutes(settings)) {
    const doubt = `A ${gap.kind} that ${fileOf(settings)} no longer lists may still lead to Meridian: Cloudflare did not list the ${gap.kind}s (${gap.detail}).`;
    if (gap.kind === "route" && gap.where === "anywhere" && wasLive) faults.push(doubt);
    else output.err(`warning: ${doubt}`);
  }
  return { hosts, faults };
}

/** What the check of the hosts has found. */
interface Arrivals {
  readonly faults: readonly string[];
  readonly unverified: number;
  /** The control API's address, if that reaches the new version. */
  readonly api: string | undefined;
  /** The first URL of a site that reaches it. */
  readonly site: string | undefined;
  /** The control host's address, also if a login keeps this command out. */
  readonly dashboard: string | undefined;
}

async function checkArrival(
  routes: readonly PublicRoute[],
  { config, settings }: Publication,
  sought: SoughtDeployment,
  output: Output,
): Promise<Arrivals> {
  const targets = targetsOf(routes, namedHosts(config), entrancesOf(settings, config).controlHost);
  const ports = arrivalPorts();
  if (targets.length > 0) output.err("Checking the hosts. A new route or certificate may take two minutes.");
  const faults: string[] = [];
  let unverified = 0;
  const reached = new Set<HostTarget>();
  await Promise.all(
    targets.map(async (target) => {
      const verdict = await verdictOn(target, sought, ports);
      if (verdict.kind === "reached") {
        reached.add(target);
        output.out(`${target.name} reaches this deployment.`);
        if (verdict.warning !== undefined) output.err(`warning: ${verdict.warning}.`);
        return;
      }
      if (verdict.kind === "wrong") return void faults.push(`${target.name}: ${verdict.cause}.`);
      unverified += 1;
      output.err(`warning: ${target.name} is not verified: ${verdict.cause}.`);
    }),
  );
  const control = targets.find(({ role }) => role === "control");
  const dashboard = control && `https://${new URL(control.url ?? "").host}`;
  const site = targets.find((target) => target.role === "site" && reached.has(target))?.url;
  return { faults, unverified, api: control && reached.has(control) ? dashboard : undefined, site, dashboard };
}
