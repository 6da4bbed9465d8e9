// Why requests miss the cache and what to do about it, once for each cause, where hits are answered, and then the URLs,
// routes and tags with the most misses. Names come from clients and origins: they are shown as text and never as markup.

import type { JSX } from "preact";
import { isAdvised } from "../../../config/runtime/causes.ts";
import { HIT_SOURCES, HIT_TEXTS, type HitSource } from "../../../config/runtime/metrics/hit-source.ts";
import { formatCount, formatRatio } from "../format.ts";
import { DASHBOARD_LIMITS } from "../limits.ts";
import type { TopLists } from "../model.ts";
import type { PageState } from "../state.ts";
import { adviceList, withheldList } from "./advice.browser.tsx";
import { cookiePanels } from "./cookies.browser.tsx";
import { prose } from "./prose.browser.tsx";
import { answered, type PageColumn, panel, table } from "./table.browser.tsx";

type TopRow = TopLists["urls"][number];
type MissCause = TopRow["causes"][number];

const REQUESTS: PageColumn<TopRow> = {
  name: "Requests",
  kind: "number",
  cell: ({ requests }) => formatCount(requests),
};
const HIT_RATIO: PageColumn<TopRow> = {
  name: "Hit ratio",
  kind: "number",
  cell: ({ hitRatio }) => formatRatio(hitRatio),
};
const CAUSES: PageColumn<TopRow> = { name: "Why it misses", kind: "wide", cell: causes };

/** The view. */
export function cachingView({ answers: { tops }, sample }: PageState): readonly JSX.Element[] {
  const list = (
    id: keyof Omit<TopLists, "missing" | "cookies" | "advice" | "withheldAdvice" | "hazards">,
    title: string,
    name: string,
    note: string,
    ...columns: PageColumn<TopRow>[]
  ) =>
    panel(
      id,
      title,
      answered(tops, (lists) =>
        table<TopRow>({
          label: title,
          rows: (lists[id] ?? []).slice(0, DASHBOARD_LIMITS.topRows),
          keyOf: (top) => top.name,
          empty: "Nothing in the last minutes.",
          columns: [{ name, kind: "wide", cell: (top) => <span class="id">{top.name}</span> }, ...columns],
        }),
      ),
      note,
    );
  const advice = (tops?.kind === "value" && tops.value.advice) || [];
  const withheld = (tops?.kind === "value" && tops.value.withheldAdvice) || [];
  const urgent = advice.filter(({ preventsWrongPages }) => preventsWrongPages);
  const tried = advice.filter(({ preventsWrongPages }) => !preventsWrongPages);
  const why = panel(
    "advice",
    "Why requests miss",
    answered(tops, (lists) =>
      table<MissCause>({
        label: "Why requests miss",
        rows: causesOf(lists),
        keyOf: ({ cause }) => cause,
        empty: "No request has missed in the last minutes.",
        columns: [
          { name: "Cause", kind: "wide", cell: ({ text }) => text },
          { name: "Misses", kind: "number", cell: ({ misses }) => formatCount(misses) },
          { name: "What to do", kind: "wide", cell: (cause) => <span>{prose(remedyOf(cause, lists))}</span> },
        ],
      }),
    ),
  );
  const missing = tops?.kind === "value" ? tops.value.missing : [];
  const [refused] = (tops?.kind === "value" && tops.value.refusedPurges) || [];
  const remedy = refused?.causes[0]?.advice ?? "";
  return [
    ...(urgent.length > 0 ? [panel("wrong-pages", WRONG_PAGES, adviceList(urgent))] : []),
    ...(refused ? [list("refusedPurges", "Refused purges", "Request", remedy, REQUESTS)] : []),
    ...(tried.length > 0
      ? [panel("more-hits", MORE_HITS, adviceList(tried), "Each change was tried on the last minutes' misses.")]
      : []),
    ...(withheld.length > 0 ? [panel("withheld", "No lifetime is advised for", withheldList(withheld))] : []),
    why,
    ...(tops?.kind === "value" ? cookiePanels(tops.value) : []),
    hitsPanel(sample?.total.hitsFrom),
    list(
      "missed",
      "Most misses",
      "URL",
      `URLs without their queries.${missing.length > 0 ? ` Without ${missing.join(", ")}, which did not answer.` : ""}`,
      { name: "Misses", kind: "number", cell: ({ requests }) => formatCount(requests) },
      CAUSES,
    ),
    list("urls", "Most requested", "URL", "Estimates for the last ten to twenty minutes.", REQUESTS, HIT_RATIO),
    list("routes", "Routes", "Route", "The lowest hit ratio first.", REQUESTS, HIT_RATIO, CAUSES),
    list("tags", "Tags", "Tag", "Frequent ones, the lowest hit ratio first.", REQUESTS, HIT_RATIO, CAUSES),
    list(
      "outdated",
      "Outdated responses",
      "URL",
      "Edges compare a small sample with the origin and with complete purges.",
      { name: "Responses", kind: "number", cell: ({ requests }) => formatCount(requests) },
      { ...CAUSES, name: "Why" },
    ),
  ];
}

const WRONG_PAGES = "Cookies that change pages";
const MORE_HITS = "What would give more hits";

function remedyOf({ cause, advice = "Nothing." }: MissCause, lists: TopLists): string {
  if (!isAdvised(cause)) return advice;
  const given = lists.advice?.find(({ causes }) => causes.includes(cause));
  if (given !== undefined) return `See "${given.preventsWrongPages ? WRONG_PAGES : MORE_HITS}".`;
  return cause === "stale" ? "A longer lifetime gives more hits, and older pages." : "No safe change is known.";
}

const WAITS_FOR: Readonly<Record<HitSource, string>> = {
  edge: "its own data centre",
  confirmed: "a round trip to the region",
  region: "a round trip to the region, and the body from there",
};

function hitsPanel(hitsFrom: Readonly<Record<HitSource, number>> = { edge: 0, confirmed: 0, region: 0 }): JSX.Element {
  const hits = hitsFrom.edge + hitsFrom.confirmed + hitsFrom.region;
  const title = "Where hits are answered";
  const rows = table<HitSource>({
    label: title,
    rows: hits === 0 ? [] : HIT_SOURCES,
    keyOf: (source) => source,
    empty: "No hits yet.",
    columns: [
      { name: "Answered", kind: "wide", cell: (source) => HIT_TEXTS[source] },
      { name: "Hits", kind: "number", cell: (source) => formatCount(hitsFrom[source]) },
      { name: "Share", kind: "number", cell: (source) => formatRatio(hitsFrom[source] / hits) },
      { name: "The client waits for", kind: "wide", cell: (source) => WAITS_FOR[source] },
    ],
  });
  return panel("hit-sources", title, rows, "Since the regions began to count.");
}

/**
 * All causes, the most frequent first. Each request has one route, so the routes' causes are those of all requests. A
 * token that is limited to some hosts sees no routes: then they are those of the URLs with the most misses.
 */
function causesOf({ routes, missed }: TopLists): readonly MissCause[] {
  const all = (routes.length > 0 ? routes : missed).flatMap(({ causes }) => causes);
  return [...Map.groupBy(all, ({ cause }) => cause).values()]
    .map((same) => ({ ...(same[0] as MissCause), misses: same.reduce((sum, { misses }) => sum + misses, 0) }))
    .filter(({ misses }) => misses > 0)
    .sort((a, b) => b.misses - a.misses);
}

/** The two most frequent causes; others rarely matter. Estimates fade, and those below one say nothing any more. */
function causes({ causes: all }: TopRow): JSX.Element {
  return (
    <ul>
      {all
        .filter(({ misses }) => misses > 0)
        .slice(0, 2)
        .map(({ cause, misses, text }) => (
          <li key={cause}>{`${formatCount(misses)}: ${text}`}</li>
        ))}
    </ul>
  );
}
