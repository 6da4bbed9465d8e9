// Shows that a new deployment caches: requests a site's first page as a guest until it is a hit, and else one of the
// page's files. Pure. It reports only what `Cache-Status` said, and a miss never fails the deployment.

import { explainCause } from "../../../config/runtime/explain/causes.ts";
import { BROWSER_ACCEPT, type Destination } from "../../../config/runtime/http/browser-headers.ts";
import { explainLimit, hintsWithoutHits, limitOfResponse } from "../../../config/runtime/platform/plan-limits.ts";
import type { Millis } from "../../../config/runtime/units.ts";
import { cacheStatusOf, missCauseOf } from "../../doctor/site/misses.ts";
import { wordFor } from "../../input/shell-word.ts";
import { linksOfPage } from "../../site/page-links.ts";
import { type NoResponse, redirectTarget, type SeenResponse } from "../../site/response.ts";

/**
 * How often one URL is requested at most. The third is usually a hit: the first is a scout, and the second fills the
 * cache.
 */
const TRIES = 4;
/**
 * How many one-second pauses to allow for a new deployment's regions, which are cut off until they have heard from each
 * other.
 */
const WAITS = 20;
const WAIT_MILLIS = 1_000 as Millis;
/** The maximum number of redirects to follow. */
const REDIRECTS = 3;
/** How many of the page's files are tried if the page is no hit. */
const FILES = 3;

export interface HitPorts {
  /** The name of curl in the user's shell, if it has another. */
  readonly curl?: string | undefined;
  readonly visit: (url: URL, headers: Readonly<Record<string, string>>) => Promise<SeenResponse | NoResponse>;
  readonly pause: (time: Millis) => Promise<void>;
}

const isHit = (response: SeenResponse | NoResponse): boolean =>
  "status" in response && response.status === 200 && cacheStatusOf(response).some((member) => /;hit\b/.test(member));

/** Requests a URL until it is a hit, its status is not 200, or the tries run out. Returns the last response. */
async function repeat(url: URL, destination: Destination, ports: HitPorts): Promise<SeenResponse | NoResponse> {
  for (let [tries, waits] = [0, 0]; ;) {
    const response = await ports.visit(url, { accept: BROWSER_ACCEPT[destination][0] });
    // Retries, because a new isolate needs more processor time than a used one.
    if ("status" in response && limitOfResponse(response) === "processor-time" && ++tries < TRIES) continue;
    if (!("status" in response) || response.status !== 200 || isHit(response)) return response;
    const isStarting = missCauseOf(response) === "cut-off";
    if (isStarting ? ++waits > WAITS : ++tries === TRIES) return response;
    if (isStarting) await ports.pause(WAIT_MILLIS);
  }
}

const describeHit = (url: URL, response: SeenResponse): string =>
  `${url.href} is a hit (Cache-Status: ${cacheStatusOf(response).join(", ")}).`;

/** The lines that report a hit on the site at `start`, or why there is none. */
export async function reportHit(start: string, ports: HitPorts): Promise<string[]> {
  let url = new URL(start);
  let page = await repeat(url, "document", ports);
  for (let redirects = 0; redirects < REDIRECTS && "status" in page; redirects += 1) {
    const target = redirectTarget(page, url);
    if (target?.origin !== url.origin) break;
    url = target;
    page = await repeat(url, "document", ports);
  }
  if (!("status" in page)) return [`${url.href} gave no hit: ${page.clause}.`];
  if (page.headers["meridian-error"] === "password-needed")
    return [
      `${url.href} asks for its password. To see a hit, run this three times:  ${ports.curl ?? "curl"} -si -u team ${wordFor(url.href)}`,
    ];
  const limit = limitOfResponse(page);
  if (limit !== undefined) return [`${url.href} gave no hit: ${explainLimit(limit)}.`];
  if (page.status !== 200) return [`${url.href} gave no hit: it responds with ${page.status}.`];
  if (isHit(page)) return [describeHit(url, page)];
  const cause = missCauseOf(page) ?? "new";
  const { text, advice } = explainCause(cause);
  const miss = `${url.href} gave no hit: ${text}.${advice === undefined ? "" : ` ${advice}`}`;
  if (cause === "cut-off") return [miss, ...hintsWithoutHits(start)];
  const files = linksOfPage(page, url).filter(
    (link) => link.url.origin === url.origin && !link.isAction && !["document", "empty"].includes(link.destination),
  );
  for (const file of files.slice(0, FILES)) {
    const response = await repeat(file.url, file.destination, ports);
    if ("status" in response && isHit(response)) return [miss, `Its file ${describeHit(file.url, response)}`];
  }
  return [miss, ...hintsWithoutHits(start)];
}
