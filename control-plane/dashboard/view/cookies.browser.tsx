// The cookies that cost hits, and the lines to add to their routes. The API gives the advice, so `meridian top` says the
// same. Names come from clients: they are shown as text and never as markup.

import type { JSX } from "preact";
import { formatCount } from "../format.ts";
import { DASHBOARD_LIMITS } from "../limits.ts";
import type { TopLists } from "../model.ts";
import { type PageColumn, panel, table } from "./table.browser.tsx";

type CookieRow = NonNullable<TopLists["cookies"]>[number];
type AdviceRow = NonNullable<TopLists["cookieAdvice"]>[number];

const counted = (name: string, countOf: (cookie: CookieRow) => number): PageColumn<CookieRow> => ({
  name,
  kind: "number",
  cell: (cookie) => formatCount(countOf(cookie)),
});

/** The panels, or none if no cookie has cost a hit. */
export function cookiePanels({ cookies = [], cookieAdvice = [] }: TopLists): readonly JSX.Element[] {
  if (cookies.length === 0) return [];
  const [title, adviceTitle] = ["Cookies that cost hits", "What to do about cookies"];
  const list = table<CookieRow>({
    label: title,
    rows: cookies.slice(0, DASHBOARD_LIMITS.topRows),
    keyOf: ({ route, name }) => `${route};${name}`,
    empty: "",
    columns: [
      { name: "Cookie", kind: "wide", cell: ({ name }) => <span class="id">{name || "(no name)"}</span> },
      { name: "Route", kind: "name", cell: ({ route }) => route },
      counted("Misses", ({ misses }) => misses),
      counted("Same page", ({ same }) => same),
      counted("Different", ({ different }) => different),
      counted("No result", ({ unknown }) => unknown),
      counted("Not compared", ({ notCompared, asLogin }) => notCompared + asLogin),
      { name: "Set by origin", cell: ({ isSetByOrigin }) => (isSetByOrigin ? "yes" : "not seen") },
    ],
  });
  const advice = table<AdviceRow>({
    label: adviceTitle,
    rows: cookieAdvice,
    keyOf: ({ route, kind }) => `${route};${kind}`,
    empty: "A route's lists cannot hold these names.",
    columns: [
      { name: "Cookies", kind: "wide", cell: ({ cookies: names }) => <span class="id">{names.join(", ")}</span> },
      { name: "Route", kind: "name", cell: ({ route }) => route },
      { name: "What to do", kind: "wide", cell: remedy },
    ],
  });
  const note = "A request counts for each of its uncleared cookies, and so does a difference.";
  return [panel("cookies", title, list, note), panel("cookie-advice", adviceTitle, advice)];
}

function remedy({ text, line }: AdviceRow): JSX.Element {
  return (
    <span>
      {text}
      {line !== undefined && <code class="setting">{line}</code>}
    </span>
  );
}
