// Runs a deployment's probes of Cloudflare, which fetch a page and a file from the origin. Then it sends the same
// requests from this machine, to distinguish what Cloudflare changes from the origin's own behaviour.

import { LIMITS } from "../../config/limits.ts";
import { PROBE_REQUESTS } from "../../config/rpc/probes.ts";
import type { ProbedReply, ProbedUrl } from "../../config/rpc/probes-schema.ts";
import { FILL_AGENT } from "../../config/runtime/http/browser-headers.ts";
import type { Trial } from "../api/observe/diagnosis.ts";
import { ROUTES } from "../api/routes.ts";
import type { ApiClient } from "../operations/client.node.ts";
import { OPERATION_LIMITS } from "../operations/limits.ts";
import { fetchResponse } from "../site/fetch-response.node.ts";
import { mediaTypeOf } from "../site/response.ts";
import type { ClockReading } from "./edge-clocks.ts";
import type { DirectReplies, PlatformInfo } from "./probe-checks.ts";
import { hostAtOrigin, type ObservedUrl } from "./site/observation.ts";
import type { SiteInfo } from "./site/site-checks.ts";

/**
 * How many times an edge's clock is read. The requests are concurrent, so each has its own connection and may reach
 * another machine.
 */
const CLOCK_READINGS = 16;

/** Gathers the results of the CDN's probes, the origins' direct responses, and readings of edges' clocks. */
export async function platformInfo(client: ApiClient, site: SiteInfo, trial?: Trial): Promise<PlatformInfo> {
  const visited = site.kind === "observed" ? site.urls : [];
  // Origins behind a service binding are skipped: they do not show how Cloudflare treats requests to a server.
  const chosen = chooseUrls(visited.filter(({ plan }) => !trial?.boundOrigins.includes(plan.route.origin)));
  const hasOnlyBindings = visited.length > 0 && chosen.length === 0;
  const result = await client.call(
    ROUTES.probes,
    { body: { urls: chosen.map(probedUrlOf) } },
    { timeoutMillis: OPERATION_LIMITS.diagnosisMillis },
  );
  if (result.kind === "failed") return result;
  const urls = [];
  for (const url of chosen)
    urls.push({ ...probedUrlOf(url), settings: url.plan.origin, direct: await fetchDirectly(url) });
  return { kind: "probed", probes: result.value, urls, hasOnlyBindings, clocks: await readClocks(client) };
}

async function readClocks(client: ApiClient): Promise<ClockReading[]> {
  const read = async (): Promise<ClockReading[]> => {
    const sentAt = performance.now();
    const result = await client.call(ROUTES.edgeClock, {});
    return result.kind === "response" ? [{ ...result.value, sentAt, receivedAt: performance.now() }] : [];
  };
  return (await Promise.all(Array.from({ length: CLOCK_READINGS }, read))).flat();
}

/**
 * Chooses the URLs to probe: for each origin a page and a file, preferably with `Cache-Tag`. If none has status 200,
 * the first URL.
 */
function chooseUrls(urls: readonly ObservedUrl[]): ObservedUrl[] {
  const hasTags = ({ direct }: ObservedUrl): number => Number(direct[0][0]?.headers["cache-tag"] !== undefined);
  const chosen = new Map<string, ObservedUrl>();
  for (const kind of ["page", "file"]) {
    for (const url of urls.toSorted((a, b) => hasTags(b) - hasTags(a))) {
      const [[response]] = url.through;
      const key = `${url.plan.route.origin} ${kind}`;
      if (response?.status !== 200 || chosen.has(key)) continue;
      if ((mediaTypeOf(response) === "text/html") === (kind === "page")) chosen.set(key, url);
    }
  }
  return chosen.size === 0 ? urls.slice(0, 1) : [...chosen.values()].slice(0, LIMITS.probedUrls);
}

/** Describes a URL for the CDN to probe. The origin's secret header is left out, because the CDN adds it. */
function probedUrlOf({ url, plan }: ObservedUrl): ProbedUrl {
  const headers = Object.entries(plan.originHeaders).filter(([name]) => name !== plan.origin.secretHeader?.name);
  return {
    origin: plan.route.origin,
    path: plan.originPath,
    clientHost: url.host,
    fields: Object.fromEntries(headers),
  };
}

async function fetchDirectly(observed: ObservedUrl): Promise<DirectReplies> {
  const { origin, originPath: path, originHeaders, notDirect } = observed.plan;
  if (notDirect !== undefined) return { fault: notDirect.reason };
  const fetchReply = async (
    request: (typeof PROBE_REQUESTS)[number],
    added: ProbedUrl["fields"],
  ): Promise<ProbedReply> => {
    const headers = { "user-agent": FILL_AGENT, ...added, ...request.headers, host: hostAtOrigin(observed) };
    const response = await fetchResponse({ server: origin.url, path, headers, method: request.method });
    return "status" in response ? { status: response.status, fields: response.headers } : { fault: response.clause };
  };
  const replies: ProbedReply[] = [];
  for (const request of PROBE_REQUESTS) {
    const reply = await fetchReply(request, originHeaders);
    if ("fault" in reply) return reply;
    if ("cf-ray" in reply.fields || "meridian-request-id" in reply.fields)
      return { fault: "this machine reaches the origin only through Cloudflare" };
    replies.push(reply);
  }
  if (origin.host === undefined) return { replies };
  return { replies, withoutSecret: await fetchReply(PROBE_REQUESTS[0], probedUrlOf(observed).fields) };
}
