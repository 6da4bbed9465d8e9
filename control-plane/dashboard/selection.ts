// What the user has selected: the period, filters, sort order, pages and the live tail's pause. It is kept in the query of the
// page's address, such as `/?hours=1&status=5xx#requests`, and nowhere else. So a reload, Back and a shared link show
// the same page. Links to views and dialogs are fragments (views.ts), which leave the query as it is.

import { type Choices, FIRST_CHOICES } from "./site.ts";
import { NO_FILTERS, type TailFilters } from "./tail.ts";

export interface PageSelection {
  readonly choices: Choices;
  readonly filters: TailFilters;
  readonly isPaused: boolean;
}

const FIRST_SELECTION: PageSelection = { choices: FIRST_CHOICES, filters: NO_FILTERS, isPaused: false };

/** Parses the query of the page's address. A link can hold any text, so an unknown value stands for the default. */
export function selectionOf(query: string): PageSelection {
  const given = new URLSearchParams(query);
  const text = (name: string): string => given.get(name) ?? "";
  const oneOf = <Name extends keyof Choices>(name: Name, ...values: Choices[Name][]): Choices[Name] =>
    values.find((value) => value === text(name)) ?? FIRST_CHOICES[name];
  return {
    choices: {
      hours: oneOf("hours", "1"),
      content: oneOf("content", "page", "file"),
      site: /^https?:\/\/[^/]+$/.test(text("site")) && URL.canParse(text("site")) ? text("site") : "",
      search: text("search"),
      order: oneOf("order", "misses", "errors", "time"),
      countries: oneOf("countries", "all"),
      caches: oneOf("caches", "all"),
      purges: text("purges"),
      audit: text("audit"),
    },
    filters: Object.fromEntries(Object.keys(NO_FILTERS).map((name) => [name, text(name)])) as TailFilters,
    isPaused: text("paused") === "true",
  };
}

const valuesOf = ({ choices, filters, isPaused }: PageSelection): Record<string, string> => ({
  ...choices,
  ...filters,
  paused: String(isPaused),
});

/** The query for a selection, with its `?`. Defaults are left out, so it may be empty. */
export function queryFor(selection: PageSelection): string {
  const defaults = valuesOf(FIRST_SELECTION);
  const changed = Object.entries(valuesOf(selection)).filter(([name, value]) => value !== defaults[name]);
  return changed.length === 0 ? "" : `?${new URLSearchParams(changed)}`;
}
