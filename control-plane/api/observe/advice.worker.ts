// Consults the advisor about the requests that the meters have counted, for /v1/top, /v1/explain and /v1/requests/{id}.
// Advice has a route's settings and the paths of all its hosts, so a token that is limited to hosts gets none.

import { maskedUrl } from "../../../config/runtime/metrics/masked-url.ts";
import { mergeTops, type Tops } from "../../../config/runtime/metrics/tops.ts";
import { advise } from "../../../edge/advice/advisor.ts";
import { withheldAdvice } from "../../../edge/advice/withheld.ts";
import type { TokenRecord } from "../../access/access.ts";
import { isLimited } from "../../access/token-limits.ts";
import type { ReceiptPage } from "../../hub/commands.ts";
import { callAll, callHubs, type NodeResult, splitResults, throwIfAllStopped } from "../nodes.worker.ts";
import type { ControlPorts } from "../ports.worker.ts";
import { presentConfig } from "../present-version.worker.ts";
import type { AdvisedTops } from "./top.ts";
import { trafficEvidence } from "./traffic-evidence.ts";

/** How many recent purges are examined to find out whether a program, such as a CMS, purges the site. */
const TELLING_PURGES = 10;

type CountedTops = Pick<AdvisedTops, "tops" | "missing"> & { readonly results: readonly NodeResult<Tops>[] };

/** Fetches the tops from all regions' meters, and merges them. */
export async function countedTops(ports: ControlPorts): Promise<CountedTops> {
  const results = await callAll<Tops>(ports, ports.meter, { path: "/tops" });
  const { bodies, missing } = splitResults(results);
  const tops: Tops = {};
  for (const ofRegion of bodies) mergeTops(tops, ofRegion, Number.POSITIVE_INFINITY);
  return { tops, missing, results };
}

/** Returns all regions' tops, and the advice based on them. With the URL `about`, only advice on its path. */
export async function advisedTops(ports: ControlPorts, token: TokenRecord, about?: string): Promise<AdvisedTops> {
  const { tops, missing, results } = await countedTops(ports);
  // Advice on one URL is optional, so Cloudflare's daily limits must not fail the API call that includes it.
  if (about === undefined) throwIfAllStopped(results);
  const [path = ""] = about?.split("?") ?? [];
  const isMissed = (start: string): boolean =>
    Object.values(tops.misses ?? {}).some(({ miss }) => miss?.url.startsWith(start));
  const hasMisses = isMissed(path) || isMissed(maskedUrl(path));
  const hasCookies = about === undefined && Object.keys(tops.cookies ?? {}).length > 0;
  const hasSaves = about === undefined && Object.keys(tops.saves ?? {}).length > 0;
  if (isLimited(token) || !(hasMisses || hasCookies || hasSaves)) return { tops, missing, routes: [] };
  const [config, purges] = await Promise.all([
    presentConfig(ports),
    callHubs<ReceiptPage>(ports, ports.ownRegion, { path: `/purges?limit=${TELLING_PURGES}&scopes=none` }),
  ]);
  const routes = config?.routes ?? [];
  // Whether a purge came from a program such as a CMS. The requester's own purges count as manual, and a route's
  // automatic purges (`route:`) cover only single writes or edits.
  const isOfProgram = ({ by }: { readonly by: string }): boolean => by !== token.name && !by.startsWith("route:");
  const isPurged = purges.kind === "response" && purges.body.purges.some(isOfProgram);
  const evidence = trafficEvidence(tops, { routes, isPurged, now: ports.now() });
  const advice = advise(evidence, about && (isMissed(path) ? about : maskedUrl(about)));
  const withheld = about === undefined ? withheldAdvice(evidence) : undefined;
  return { tops, missing, routes, advice: advice.length > 0 ? advice : undefined, withheld };
}
