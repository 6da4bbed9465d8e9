// Decides from a host's responses whether its requests reach the new version, and names the cause if they do not.
// Pure: arrival.node.ts sends the requests. **Decided: what this machine cannot see is not a failure.** A challenge or
// a login keeps this command out, and visitors in. Only a response or a record that is known to be wrong fails.

import { DEPLOYMENT_FIELD, type DeploymentMatch } from "../../../config/deployment/deployment-check.ts";
import { coversHost, hostPattern, type PublicRoute, pathPattern } from "../../../config/deployment/public-routes.ts";
import type { Millis } from "../../../config/runtime/units.ts";
import { isChallenge } from "../../client/cloudflare-challenge.ts";
import type { ConnectionFault } from "../../site/connection-faults.ts";
import { isFromMeridian, plainUrlOf, REDIRECT_ADVICE, whyNotRedirected } from "../../site/plain-http.ts";
import { resolved } from "../../site/response.ts";
import { type AccountHosts, rivalsFor, whyNoRequests } from "../account/attachments.ts";

/**
 * How long `deploy` waits for the hosts to reach the new version, and the pause between two tries. Routes take
 * seconds, and the certificate of a new custom domain may take longer than anybody should wait.
 */
export const PROPAGATION_MILLIS = 120_000;
export const PROPAGATION_PAUSE_MILLIS = 3_000;

/** Failed requests after which a site is not asked again. Visitors get the same failure meanwhile. */
const FAILED_TRIES = 2;

/** A response's head, or why there is none. `code` is the system's or TLS's. */
export type HostAnswer =
  | { readonly status: number; readonly fields: Readonly<Record<string, string | undefined>> }
  | { readonly code: string; readonly fault: ConnectionFault };

/** Whether a host reaches the new version. */
export type HostVerdict =
  | { readonly kind: "reached"; readonly warning?: string }
  | { readonly kind: "wrong" | "unverified"; readonly cause: string; readonly mayPass?: true };

/** A place that should reach the deployment. */
export interface HostTarget {
  /** As the report names it. */
  readonly name: string;
  readonly route: PublicRoute;
  /** The first URL that the route matches; absent if no host of a wildcard is known. */
  readonly url: string | undefined;
  readonly role: "site" | "control";
}

/** The deployment that is looked for. */
export interface SoughtDeployment {
  readonly worker: string | undefined;
  readonly version: string;
  readonly hosts: AccountHosts;
  /** By URL, what the hosts answered before this run took them. */
  readonly before?: ReadonlyMap<string, HostAnswer>;
}

/** Requests and time. */
export interface ArrivalPorts {
  /** Sends a GET; absent if no request may leave this machine. */
  readonly ask: ((url: string, fields: Readonly<Record<string, string>>) => Promise<HostAnswer>) | undefined;
  readonly now: () => number;
  readonly pause: (time: Millis) => Promise<void>;
  /** Ends requests and pauses early. */
  readonly signal?: { readonly aborted: boolean };
}

/** A target for each route. For a wildcard, one for each of the `known` hosts that it covers. */
export function targetsOf(
  routes: readonly PublicRoute[],
  known: readonly string[],
  controlHost: string | undefined,
): HostTarget[] {
  const targets = routes.flatMap((route): HostTarget[] => {
    const pattern = hostPattern(route);
    const candidates = new Set([pattern.replace(/^\*/, ""), ...known, controlHost ?? ""]);
    const hosts = [...candidates].filter((host) => /^\w/.test(host) && coversHost(route, host));
    const hasSite = pattern === controlHost || hosts.some((host) => host !== controlHost);
    const unknown: HostTarget[] = hasSite ? [] : [{ name: route.pattern, route, url: undefined, role: "site" }];
    const scheme = /^http:/i.test(route.pattern) ? "http" : "https";
    const named = hosts.map((host): HostTarget => {
      const url = `${scheme}://${host}${pathPattern(route).replace(/\*$/, "")}`;
      return { name: url.replace(/\/$/, ""), route, url, role: host === controlHost ? "control" : "site" };
    });
    return [...named, ...unknown];
  });
  return [...new Map(targets.map((target) => [target.name, target])).values()];
}

const wrong = (cause: string): HostVerdict => ({ kind: "wrong", cause, mayPass: true });
const unverified = (cause: string): HostVerdict => ({ kind: "unverified", cause });

/** The verdict on a target. A cause that may pass by itself is tried again, for `PROPAGATION_MILLIS`. */
export async function verdictOn(
  target: HostTarget,
  sought: SoughtDeployment,
  ports: ArrivalPorts,
): Promise<HostVerdict> {
  if (target.url === undefined) return unverified("the configuration names none of its hosts");
  const url = new URL(target.url);
  const certain = whyNoRequests(sought.hosts, url.hostname);
  if (certain !== undefined) return { kind: "wrong", cause: certain };
  const { ask, now, pause, signal } = ports;
  if (ask === undefined) return unverified("Cloudflare's API is on this machine, so no host was asked");
  const until = now() + PROPAGATION_MILLIS;
  const before = sought.before?.get(url.href);
  for (let failures = 0; ; await pause(PROPAGATION_PAUSE_MILLIS as Millis)) {
    const answer = await ask(url.href, { [DEPLOYMENT_FIELD]: sought.version });
    let verdict = judge(answer, target, url, sought);
    if ("fault" in answer && before !== undefined && "status" in before) failures += 1;
    if (verdict.kind === "reached" && target.role === "site") {
      verdict = judgeOrigin(await ask(url.href, {}), url, before);
      if (verdict.kind === "reached") return judgePlainHttp(url, ask);
      failures += 1;
    }
    const isOver = failures === FAILED_TRIES || now() >= until || signal?.aborted;
    if (verdict.kind === "reached" || !verdict.mayPass || isOver) return verdict;
  }
}

function judge(
  answer: HostAnswer,
  { route }: HostTarget,
  url: URL,
  { hosts, worker, before }: SoughtDeployment,
): HostVerdict {
  if ("fault" in answer) {
    if ("status" in (before?.get(url.href) ?? {}))
      return wrong(`it answered before, but not now: ${answer.fault.clause}`);
    const hasRecord = route.kind === "domain" || hosts.records.some(({ name }) => name === url.hostname);
    return judgeFault(answer.code, answer.fault, hasRecord ? "record" : "unknown");
  }
  const { status, fields } = answer;
  const match = fields[DEPLOYMENT_FIELD] as DeploymentMatch | undefined;
  if (match === "same") return { kind: "reached" };
  if (match === "unknown") return unverified("Meridian answers, but wrangler.toml has no version_metadata binding");
  if (isChallenge((name) => fields[name]))
    return unverified("Cloudflare answers with a challenge, which only a browser passes");
  if (/\.cloudflareaccess\.com\/|\/cdn-cgi\/access\//.test(fields.location ?? ""))
    return unverified("Cloudflare Access asks for a login");
  const isMeridian = match === "other" || fields["meridian-request-id"] !== undefined;
  if (!isMeridian && fields["cf-ray"] === undefined)
    return wrong("its server answers directly: the DNS record is not proxied by Cloudflare");
  const rivals = rivalsFor(hosts, worker, url).map((rival) => `${rival.pattern} (${rival.worker ?? "no Worker"})`);
  if (rivals.length > 0) return wrong(`another Worker or the server answers, by the route ${rivals.join(" or ")}`);
  if (isMeridian) return wrong("another version or another deployment of Meridian answers");
  // The zone's rules run before Workers. But the server may have sent this too, while the route spreads.
  if ([301, 302, 303, 307, 308, 401, 403, 429].includes(status)) {
    const to = fields.location === undefined ? "" : ` to ${fields.location}`;
    const cause = `a rule of the zone, or the server, answers with ${status}${to}`;
    return { kind: "unverified", cause, mayPass: true };
  }
  return wrong(
    `Cloudflare answers with ${status}, but not from Meridian: check that its DNS record is proxied, and the zone's Workers Routes`,
  );
}

function judgeFault(code: string, { kind, clause }: ConnectionFault, dns: "record" | "unknown"): HostVerdict {
  if (code === "ENOTFOUND") {
    // Resolvers remember for a while that a name did not exist.
    return dns === "record"
      ? { kind: "unverified", cause: "this machine does not find its DNS record yet", mayPass: true }
      : wrong("it has no DNS record: a route needs a proxied one");
  }
  if (kind === "tls" || code === "ERR_TLS_CERT_ALTNAME_INVALID")
    return wrong(`its certificate is not ready (${clause}): see Edge Certificates in Cloudflare's dashboard`);
  return unverified(`this machine cannot ask it: ${clause}`);
}

/** The errors of `Proxy-Status` that mean that Meridian did not get through to its origin (RFC 9209 section 2.3). */
const NO_ORIGIN =
  /(?:^|, *)meridian;error=(dns_\w+|tls_\w+|connection_(?:refused|timeout|terminated)|destination_\w+|http_(?:response_timeout|protocol_error)|proxy_(?:loop_detected|configuration_error|internal_error))/;

/** `before`: the host's answer without Meridian, if this run has taken it. */
function judgeOrigin(answer: HostAnswer, url: URL, before: HostAnswer | undefined): HostVerdict {
  if ("fault" in answer) return wrong(`Meridian answers, but not for its first page: ${answer.fault.clause}`);
  const { status, fields } = answer;
  const error = NO_ORIGIN.exec(fields["proxy-status"] ?? "")?.[1];
  if (error !== undefined && status >= 500)
    return wrong(`it reaches Meridian, but Meridian does not reach the origin (${status}, ${error})`);
  if (before === undefined || "fault" in before || before.status === status) return { kind: "reached" };
  // A waiting room or a page for maintenance says when to return.
  if (status >= 500 && before.status < 500 && fields["retry-after"] === undefined)
    return wrong(`its first page answered with ${before.status} before, and with ${status} through Meridian`);
  const isLoop = fields.location !== undefined && resolved(fields.location, url.href)?.href === url.href;
  return isLoop && fields["set-cookie"] === undefined
    ? wrong("its first page redirects to itself through Meridian: check the origin's url, and the zone's SSL mode")
    : { kind: "reached" };
}

/** A site that reaches the deployment is also asked on plain HTTP. A response that Meridian has not seen is as before. */
async function judgePlainHttp(page: URL, ask: NonNullable<ArrivalPorts["ask"]>): Promise<HostVerdict> {
  const url = plainUrlOf(page);
  if (url === undefined) return { kind: "reached" };
  const answer = await ask(url, {});
  const fault = "fault" in answer || !isFromMeridian(answer) ? undefined : whyNotRedirected(url, answer);
  return { kind: "reached", ...(fault !== undefined && { warning: `${fault}. ${REDIRECT_ADVICE}` }) };
}
