// Decides from the table of URLs whether a site fails for its visitors, although every region is well: its first page
// fails, or most requests do. A scanner's 404s alone are no fault, however many they are. A URL fails only while its
// latest response is an error, so a repair ends the fault with the next visit.

import { MASK } from "../../../config/runtime/metrics/masked-url.ts";
import { pathStart } from "../../../config/runtime/spelling/normal-url.ts";
import { formatPlural } from "../../../config/runtime/wording.ts";

interface Counted {
  readonly requests: number;
  readonly errors: number;
  readonly clientErrors?: number | undefined;
}

interface Row extends Counted {
  readonly url: string;
  readonly status: number;
  readonly mainCause?: { readonly cause: string; readonly text: string } | undefined;
}

interface Site {
  /** The main one first. */
  readonly sites: readonly string[];
  readonly total: Counted & { readonly pages: { readonly requests: number } };
  readonly urls: readonly Row[];
}

/** Visitors return to a URL, and a scanner tries each once or twice. */
const REPEATED = 3;
/** Scanners that return look for files, such as `/.env` and `/wp-login.php`. A masked row may be many URLs. */
const PROBE = new RegExp(`\\.(?!html?$)|${MASK}`);

/** The responses with 4xx or 5xx. */
export const failuresOf = ({ errors, clientErrors = 0 }: Counted): number => errors + clientErrors;

const failuresIn = (rows: readonly Row[]): number => rows.reduce((sum, row) => sum + failuresOf(row), 0);

/** Meridian's own reason is worth naming. Why an origin's error was not cached is not. */
const answerOf = ({ status, mainCause }: Row): string =>
  mainCause?.cause === "no-route" ? `${status}: ${mainCause.text}` : `${status}`;

/** What is wrong, as a title without a full stop and as a sentence; undefined if nothing is. */
export function siteFaultOf({ sites, total, urls }: Site): { title: string; detail: string } | undefined {
  const served = total.requests - failuresOf(total);
  // A client can send any host, so others count only while none has worked.
  const isOwn = ({ url }: Row): boolean => served <= 0 || sites.includes(url.slice(0, pathStart(url)));
  const failing = urls.filter((row) => row.status >= 400 && failuresOf(row) > 0 && isOwn(row));
  const ofVisitors = failing.filter(
    (row) => row.errors > 0 || (failuresOf(row) >= REPEATED && !PROBE.test(row.url.slice(pathStart(row.url)))),
  );
  const [worst] = ofVisitors.toSorted((a, b) => failuresOf(b) - failuresOf(a));
  if (worst !== undefined && failuresIn(ofVisitors) > Math.max(served, REPEATED - 1)) {
    const share = `${Math.round(failuresOf(total))} of ${formatPlural(total.requests, "request")}`;
    return { title: "Most requests fail", detail: `${share} got an error. ${worst.url} answers ${answerOf(worst)}.` };
  }
  const first = failing.find(({ url }) => url === `${sites[0]}/`);
  // An API need not have a first page.
  if (first === undefined || (served > 0 && total.pages.requests === 0)) return undefined;
  const isBroken = failuresOf(first) >= REPEATED && (first.status === 404 || first.status >= 500);
  if (!isBroken && failuresOf(first) <= first.requests / 2) return undefined;
  return { title: "The first page fails", detail: `${first.url} answers ${answerOf(first)}.` };
}
