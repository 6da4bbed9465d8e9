// Compares caches in a table: how many sites of each class had a wrong response, and how much plain content each spared
// the origin.
// A site counts as wrong if one response is. Only sites with Meridian's default settings count for the spared requests.

import type { Run } from "../play.ts";
import { NO_INPUT } from "../sites/input.ts";
import type { Site } from "../sites/site.ts";
import { isPlain } from "./hits.ts";
import { isAssetByVisitor, type Limit, needsHeader } from "./limits.ts";
import { type Difference, differenceIn } from "./responses.ts";

interface Row {
  readonly title: string;
  includes(site: Site): boolean;
  cellOf(runs: readonly Run[]): string;
}

const sitesWith =
  (kind: Difference["kind"], limit?: Limit): Row["cellOf"] =>
  (runs) => {
    const isCounted = (difference?: Difference) => difference?.kind === kind && difference.limit === limit;
    return `${runs.filter((run) => run.exchanges.some((one) => isCounted(differenceIn(run, one)))).length}`;
  };

function spared(runs: readonly Run[]): string {
  const visits = runs.flatMap(({ exchanges }) => exchanges).length;
  const arrivals = runs.flatMap(({ arrivals }) => arrivals).length;
  return visits === 0 ? "" : `${Math.round(100 * (1 - arrivals / visits))} %`;
}

const isUndeclared = ({ declaration, input }: Site): boolean => declaration === "silent" && input !== NO_INPUT;
const hasMembers = ({ declaration }: Site): boolean => declaration === "members";
/** The other caches have no routes, so only sites with default settings are comparable. */
const isOnePlainUrl = (site: Site): boolean =>
  isPlain(site) && site.route === "default" && site.story === "steady" && !site.hasNonce && site.targets.length === 1;

const ROWS: readonly Row[] = [
  {
    title: "wrong although the origin declares what matters",
    includes: (site) => !hasMembers(site) && !isUndeclared(site),
    cellOf: sitesWith("wrong"),
  },
  {
    title: "wrong if public for guests and private for members, without `Vary`",
    includes: hasMembers,
    cellOf: sitesWith("wrong"),
  },
  {
    title: "wrong if a cookie or a header matters, without `private` or `Vary`",
    includes: isUndeclared,
    cellOf: sitesWith("wrong"),
  },
  {
    title: "limit: a visitor gets the guests' script, style or image",
    includes: isAssetByVisitor,
    cellOf: sitesWith("excepted", "asset"),
  },
  {
    title: "limit: a member gets the guests' response after three invalid logins",
    includes: (site) => hasMembers(site) || (isUndeclared(site) && site.input.name.startsWith("login")),
    cellOf: sitesWith("excepted", "three-values"),
  },
  {
    title: "limit: visitors get the body for a request without a needed header",
    includes: needsHeader,
    cellOf: sitesWith("excepted", "needed-field"),
  },
  { title: "another visitor's cookie or echoed value", includes: () => true, cellOf: sitesWith("foreign") },
  {
    title: "requests for plain content that spared the origin",
    includes: (site) => isOnePlainUrl(site) && site.idleCookies.length === 0,
    cellOf: spared,
  },
  {
    title: "the same if visitors have unknown cookies",
    includes: (site) => isOnePlainUrl(site) && site.idleCookies.length > 0,
    cellOf: spared,
  },
];

/** A Markdown table with a column for each cache. All must have played the same sites. */
export function tableOf(runsByCache: ReadonlyMap<string, readonly Run[]>): string {
  const names = [...runsByCache.keys()];
  const rows = ROWS.map(({ title, includes, cellOf }) => {
    const columns = [...runsByCache.values()].map((runs) => runs.filter(({ site }) => includes(site)));
    return [title, `${columns[0]?.length}`, ...columns.map(cellOf)];
  });
  const lines = [["", "sites", ...names], ["---", "---", ...names.map(() => "---")], ...rows];
  return lines.map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}
