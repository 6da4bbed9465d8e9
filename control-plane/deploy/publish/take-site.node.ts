// The last step of a deployment: gives Meridian the traffic of hosts that it did not have. The new version is live, and
// its control host is set up. Invariant: unless the check of these hosts passes, every route that this step has added
// is removed before anything else is done or printed, or the user is told which one is left. First, a rehearsal
// prefetches the hosts' first pages. An unexpected status there is only a warning, because a prefetch skips the zone's
// rules.

import {
  environmentOption,
  ingressOf,
  type PlatformSettings,
  type WrittenRoute,
} from "../../../config/deployment/platform-settings.ts";
import { hostPattern, type PublicRoute, ROUTES_VARIABLE, routesIn } from "../../../config/deployment/public-routes.ts";
import type { Millis } from "../../../config/runtime/units.ts";
import { regionsOf } from "../../../config/schema/places.ts";
import type { Config } from "../../../config/schema/schema.ts";
import type { Account } from "../account/account.node.ts";
import { accountHosts, removeAttachments } from "../account/attachments.node.ts";
import { type AccountHosts, attachedTo, isSame, patternsOf, whyNoRequests } from "../account/attachments.ts";
import { ROUTES_NEED } from "../account/permissions.ts";
import { type LiveWorker, undeployCommand } from "../account/what-is-live.ts";
import {
  type ArrivalPorts,
  type ExpectedDeployment,
  type HostTarget,
  PROPAGATION_PAUSE_MILLIS,
  pagesBefore,
} from "../arrival/arrival.ts";
import { type Arrivals, checkHosts, INTERRUPTED, type Output } from "../arrival/check-hosts.node.ts";
import { statusOf } from "../arrival/first-page.ts";
import type { Rehearsal } from "../arrival/rehearsal.node.ts";
import type { RoutePlan } from "./route-plan.ts";

/** How often each call of the control API is tried. A version that has just been uploaded may not have spread yet. */
const REHEARSAL_TRIES = 2;

/** A deployment that is about to route a site's hosts to Meridian. */
export interface Cutover {
  readonly account: Account;
  readonly config: Config;
  readonly settings: PlatformSettings;
  /** The Worker's state before this deployment. */
  readonly before: LiveWorker;
  /** `held` has the site's new routes, which the upload has held back for this step. */
  readonly plan: RoutePlan;
  /** The URLs to check for the site's new routes. */
  readonly targets: readonly HostTarget[];
  readonly expected: ExpectedDeployment;
  /** The client for purging and prefetching before the routes are added. Absent if the control API cannot be called. */
  readonly rehearsal: Rehearsal | undefined;
  readonly interrupt: AbortSignal;
}

export interface CutoverPorts {
  /** Returns the network and the clock for checking hosts. `signal` aborts their requests and waits. */
  readonly portsFor: (signal?: AbortSignal) => ArrivalPorts;
  /** Replaces the Worker's routes. After a failure, some may still have been set. */
  readonly setRoutes: (
    accountId: string,
    settings: PlatformSettings,
    routes: readonly WrittenRoute[],
  ) => Promise<"set" | "failed">;
}

/** The result of `takeSite`. After a failure, `state` says who serves the site. */
export interface CutoverResult extends Arrivals {
  readonly state: readonly string[];
}

/** The message that the site's new routes are not set, so its traffic is unchanged. */
export const asBefore = ({ held }: RoutePlan): string[] =>
  held.length === 0 ? [] : [`Meridian has not taken ${patternsOf(held)}: the site is as before.`];

/** Adds the site's new routes, checks their hosts, and removes the routes again if the check fails. */
export async function takeSite(cutover: Cutover, ports: CutoverPorts, output: Output): Promise<CutoverResult> {
  const { account, settings, plan, targets, interrupt } = cutover;
  const failed = (errors: readonly string[], state: readonly string[]): CutoverResult => ({
    errors,
    state,
    doubts: [],
    reached: [],
  });
  const arrival = ports.portsFor(interrupt);
  const unreachable = unreachableHosts(cutover);
  const obstacles = unreachable.length > 0 ? unreachable : await purgeHosts(cutover, arrival, output);
  if (interrupt.aborted) return failed([INTERRUPTED], asBefore(plan));
  if (obstacles.length > 0) return failed(obstacles, asBefore(plan));
  // Renews the login now, so that the routes can be removed without delay. The wait for the control host's certificate
  // may have taken minutes.
  const [baseline] = await Promise.all([pagesBefore(targets, cutover.expected, arrival), account.renew?.()]);
  const expected = { ...cutover.expected, before: baseline };
  const rehearsed = await Promise.all(targets.map((target) => rehearse(target, { ...cutover, expected }, arrival)));
  const errors = interrupt.aborted ? [INTERRUPTED] : rehearsed.flatMap(({ error }) => error ?? []);
  if (errors.length > 0) return failed(errors, asBefore(plan));
  const causes = new Set(rehearsed.flatMap(({ skipped }) => skipped ?? []));
  const unrehearsed = [...causes].map((cause) => `the rehearsal could not run (${cause})`);

  for (const { warning } of rehearsed) if (warning !== undefined) output.err(`warning: ${warning}`);
  output.err(`Adding ${patternsOf(plan.held)}. Unless the check then passes, that is undone.`);
  const undo = (): Promise<string[]> => rollBackRoutes(cutover, ports.portsFor().pause);
  try {
    if ((await ports.setRoutes(account.id, settings, plan.all)) === "failed")
      return failed(
        [interrupt.aborted ? INTERRUPTED : `wrangler did not set the routes: see above. ${ROUTES_NEED}`],
        await undo(),
      );
    const checked = await checkHosts(targets, expected, { ...ports, interrupt }, output);
    const state = checked.errors.length === 0 ? [] : await undo();
    return { ...checked, doubts: [...unrehearsed, ...checked.doubts], state };
  } catch (error) {
    return failed([(error as Error).message], await undo());
  }
}

/**
 * Calls up to `REHEARSAL_TRIES` times, and returns the first good result, or else the last. Undefined after an
 * interruption.
 */
async function withRetries<Result>(
  call: () => Promise<Result>,
  isGood: (result: Result) => boolean,
  { pause, signal }: ArrivalPorts,
): Promise<Result | undefined> {
  for (let tries = 1; !signal?.aborted; tries += 1) {
    const result = await call();
    if (isGood(result) || tries === REHEARSAL_TRIES) return result;
    await pause(PROPAGATION_PAUSE_MILLIS as Millis);
  }
  return undefined;
}

const whyNoApi = (settings: PlatformSettings, config: Config): string =>
  ingressOf(settings, config).controlHost ? "no control API was reached" : "there is no controlHost";

/** An error for each host whose requests cannot reach the Worker. */
const unreachableHosts = ({ targets, expected }: Cutover): string[] =>
  targets.flatMap(({ name, url }) => {
    const cause = url && whyNoRequests(expected.hosts, new URL(url).hostname);
    return cause ? [`${name}: ${cause}.`] : [];
  });

/**
 * Purges the hosts that are about to get routes, because Meridian saw none of their edits while it had none. Returns
 * errors if a failed purge must stop the deployment.
 */
async function purgeHosts(
  { config, settings, before, plan, rehearsal, interrupt }: Cutover,
  ports: ArrivalPorts,
  output: Output,
): Promise<string[]> {
  if (before.code !== "meridian") return [];
  const isPurged = (cause: string | undefined): boolean => cause === undefined;
  const error = rehearsal
    ? await withRetries(() => rehearsal.purge(plan.held), isPurged, ports)
    : whyNoApi(settings, config);
  if (interrupt.aborted) return [];
  if (error === undefined) {
    output.out(`Purged what Meridian had cached for ${patternsOf(plan.held)}.`);
    return [];
  }
  const unpurged = `Pages that Meridian has cached for ${patternsOf(plan.held)} earlier were not purged: ${error}.`;
  const earlier = routesIn(before.variables[ROUTES_VARIABLE] ?? "").map(hostPattern);
  const wasServed = plan.held.some((route) => earlier.includes(hostPattern(route)));
  // If no request may leave this machine, no purge could have succeeded.
  const isOffline = ports.fetchHost === undefined;
  if (wasServed && !isOffline) {
    const command = `npx meridian wrangler triggers deploy${environmentOption(settings)}`;
    return [unpurged, `If you have purged them yourself, or accept them, this adds the routes unchecked:  ${command}`];
  }
  output.err(`warning: ${unpurged}`);
  return [];
}

/**
 * Prefetches a host's home page, to test that Meridian reaches the origin. An error status is only a warning: a
 * prefetch bypasses the zone's rules, so visitors may get another response.
 */
async function rehearse(
  { name, url }: HostTarget,
  { config, settings, expected, rehearsal }: Cutover,
  ports: ArrivalPorts,
): Promise<{ readonly error?: string; readonly warning?: string; readonly skipped?: string }> {
  const [region] = regionsOf(config);
  if (url === undefined || region === undefined) return {};
  if (rehearsal === undefined) return { skipped: whyNoApi(settings, config) };
  if (settings.hasOwnWorker) return { skipped: "your own code may respond without the origin" };
  const baseline = statusOf(expected.before?.get(url));
  // Does not compare statuses if the zone or the configuration may redirect visitors away from the origin's page. The
  // later host check still does.
  const mayRedirect = config.routes.some(({ actions }) => actions?.redirect?.hosts || actions?.redirect?.paths);
  const isComparable = baseline !== undefined && baseline < 300 && !mayRedirect;
  const result = await withRetries(
    () => rehearsal.request(url, region),
    (one) => one.kind === "responded",
    ports,
  );
  if (result?.kind === "skipped") return { skipped: result.cause };
  if (result?.kind === "no-origin")
    return { error: `${name}: Meridian does not reach the origin, or the origin fails (${result.cause}).` };
  const isWorse = result?.kind === "responded" && result.status >= 400 && isComparable;
  if (!isWorse) return {};
  const change = `its first page responds with ${baseline}, but the origin gives Meridian ${result.status}`;
  return { warning: `${name}: ${change}. A rule of the zone may explain that, so the check decides.` };
}

/** Removes the site's new routes, and says who serves their hosts now. */
async function rollBackRoutes(
  { account, settings, plan, expected }: Cutover,
  pause: ArrivalPorts["pause"],
): Promise<string[]> {
  const added = (hosts: AccountHosts) =>
    attachedTo(hosts, settings).filter((one) => plan.held.some((route) => isSame(route, one)));
  const remove = async () => {
    const hosts = await accountHosts(account, settings);
    return removeAttachments(account, settings, hosts, added(hosts));
  };
  await remove();
  // Removes the routes a second time: a call by an interrupted wrangler may take effect late, a refusal may be brief,
  // and the login may have expired.
  await pause(PROPAGATION_PAUSE_MILLIS as Millis);
  await account.renew?.();
  const { hosts, refusals } = await remove();
  const gaps = hosts.gaps.filter(({ where }) => where === "anywhere");
  const unknown = plan.held.filter((route) => gaps.some(({ kind }) => kind === route.kind));
  const [left, verb, reasons]: [readonly PublicRoute[], string, readonly string[]] =
    added(hosts).length > 0
      ? [added(hosts), "STILL LEADS", refusals]
      : [unknown, "MAY STILL LEAD", gaps.map(({ detail }) => detail)];
  if (left.length > 0) {
    return [
      `${patternsOf(left)} ${verb} to Meridian, because the removal failed: ${[...new Set(reasons)].join("; ")}.`,
      `Remove it in Cloudflare's dashboard, or with:  ${undeployCommand(settings, left)}`,
    ];
  }
  const withUnknownDns = plan.held.filter(
    ({ kind, pattern }) => kind === "domain" && !expected.hosts.lookedUp.includes(pattern),
  );
  const record = `If you let wrangler replace a DNS record of ${patternsOf(withUnknownDns)}, create that record again.`;
  return [...asBefore(plan), ...(withUnknownDns.length === 0 ? [] : [record])];
}
