// Lists the cookies that cause misses, and whether the origin's pages differed with them. Names come from clients: they
// are shown as text and never as markup.

import type { JSX } from "preact";
import { COOKIE_VERDICT_TEXTS } from "../../api/observe/cookie-verdicts.ts";
import { DASHBOARD_LIMITS } from "../limits.ts";
import type { TopLists } from "../model.ts";
import { countCell, type PageColumn, panel, table } from "./table.browser.tsx";

type CookieRow = NonNullable<TopLists["cookies"]>[number];

const counted = (name: string, countOf: (cookie: CookieRow) => number): PageColumn<CookieRow> => ({
  name,
  kind: "number",
  cell: (cookie) => countCell(countOf(cookie)),
});

/** The cookies panel, or none if no cookie has caused a miss. */
export function cookiePanels({ cookies = [] }: TopLists): readonly JSX.Element[] {
  if (cookies.length === 0) return [];
  const title = "Cookies that cost hits";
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
      { name: "Verdict", kind: "wide", cell: ({ verdict }) => COOKIE_VERDICT_TEXTS[verdict] },
    ],
  });
  const note = "A request counts for each of its uncleared cookies, and so does a difference.";
  return [panel("cookies", title, list, note)];
}
