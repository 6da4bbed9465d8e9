// How the command line and the dashboard read a filter for requests. Each text that they print works as a filter.

export const PERIOD_FORMS = "30m, 12h, 7d, 14:30, 2026-12-01, 2026-12-01 14:30 or 2026-12-01T14:30+01:00";

/** The zone of a time that names none. It is the one in which the same screen prints times. */
export type Zone = "utc" | "local";

const DAY_MILLIS = 86_400_000;
const UNIT_MILLIS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: DAY_MILLIS };
const TIME = /^(\d{4}-\d\d-\d\d)?[T ]?(\d?\d:\d\d(?::\d\d(?:\.\d+)?)?)? ?(Z|[+-]\d\d:\d\d)?$/;

/** A time as `2026-12-01 14:30:00`. */
export const timeIn = (zone: Zone, at: number | string): string =>
  new Date(at).toLocaleString("sv", { timeZone: zone === "utc" ? "UTC" : undefined });

/** Reads one of `PERIOD_FORMS`; NaN for any other text. A time of day is its last occurrence up to `latest`. */
function readTime(text: string, zone: Zone, now: number, latest: number): number {
  const [, count, unit = ""] = /^(\d{1,6}) ?(s|m|h|d)(?:in|ours?|ays?)?$/i.exec(text) ?? [];
  if (count !== undefined) return now - Number(count) * (UNIT_MILLIS[unit.toLowerCase()] ?? 0);
  const [, day, time, offset = zone === "utc" ? "Z" : ""] = TIME.exec(text.toUpperCase()) ?? [];
  const on = (date: string): number => Date.parse(`${date}T${(time ?? "00:00").replace(/^\d:/, "0$&")}${offset}`);
  // `Date` reads 30 February as a day in March.
  if (day !== undefined) return new Date(day).toJSON()?.startsWith(day) ? on(day) : Number.NaN;
  const days = time === undefined ? [] : [1, 0, -1, -2].map((after) => new Date(latest + after * DAY_MILLIS));
  return days.map((date) => on(date.toJSON().slice(0, 10))).find((at) => at <= latest) ?? Number.NaN;
}

type Period = Readonly<Partial<Record<"since" | "until", string | undefined>>>;

/** A typed period as ISO instants, or the name of its unreadable end. An empty end stays open. */
export function readPeriod({ since, until }: Period, zone: Zone, now: number): Period | "since" | "until" {
  const start = since ? readTime(since.trim(), zone, now, now) : undefined;
  if (Number.isNaN(start)) return "since";
  // The end may still be to come, as in "14:30 to 14:40" at 14:35.
  const end = until ? readTime(until.trim(), zone, now, start === undefined ? now : start + DAY_MILLIS) : undefined;
  if (Number.isNaN(end)) return "until";
  const iso = (at: number | undefined): string | undefined => (at === undefined ? at : new Date(at).toISOString());
  return { since: iso(start), until: iso(end) };
}

/** A name whose last label could be a top-level domain, unlike that of `v1.2` or `index.php`. */
const DOMAIN = /(?:[^/?#.:]+\.)+(?!(?:php|[sx]?html?|as[hmp]x|asp|jsp|cgi|cfm|js|json)\/)\p{L}[^/?#.:]+/u;
/** An IP address, `localhost`, or any host with a port. */
const ADDRESS = /(?:\d+\.){3}\d+|\[[\da-f:]+\]|localhost|[^/?#]+:\d+/u;
const PATH_FILTER = new RegExp(`^(?:https?://([^/?#]+)|(${DOMAIN.source}|${ADDRESS.source})(?=/))?([^#]*)`, "iu");

/** Splits a URL, a host with a path, or a path. `products/*` becomes `/products/`. */
export function readPathFilter(text: string): { readonly host: string | undefined; readonly path: string } {
  const [, ofUrl, bare, rest = ""] = PATH_FILTER.exec(text.trim()) ?? [];
  return { host: (ofUrl ?? bare)?.toLowerCase(), path: rest.replace(/\*+$/, "").replace(/^(?=[^/])/, "/") };
}
