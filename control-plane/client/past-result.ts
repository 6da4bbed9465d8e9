// How the command line and the dashboard read a period of past requests, and what they say about a search's result.
// An empty result never means that nothing happened: records are lost whenever counts are.

import type { PastRequestsResponse } from "../api/observe/past-requests.ts";

export const PERIOD_FORMS = "30m, 12h, 7d, or an instant with its zone, such as 2026-12-01T14:00+01:00";

const UNIT_MILLIS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** The ISO instant for one of `PERIOD_FORMS`; undefined for any other text. A time without a zone is ambiguous. */
export function instantOfPeriod(text: string, now: number): string | undefined {
  const [, count, unit = ""] = /^(\d{1,6})([smhd])$/.exec(text) ?? [];
  if (count !== undefined) return new Date(now - Number(count) * (UNIT_MILLIS[unit] ?? 0)).toISOString();
  const [, day] = /^(\d{4}-\d\d-\d\d)T[\d:.]+(?:Z|[+-]\d\d:\d\d)$/.exec(text) ?? [];
  // `Date` reads 30 February as a day in March.
  const isDay = day !== undefined && new Date(day).toJSON()?.startsWith(day);
  return (isDay && new Date(text).toJSON()) || undefined;
}

/** A group's requests, with `~` before an estimate. */
export const shownCount = ({ requests, stored }: PastRequestsResponse["groups"][number]): string =>
  `${requests > stored ? "~" : ""}${requests.toLocaleString("en")}`;

const NOTHING_FOUND =
  "No stored request matches. A request takes up to half a minute to arrive, and some are lost in an outage, so also look in your request log or Workers Logs.";

/** The searched period, and everything that the result may lack. */
export function pastNotes({
  since,
  until,
  requests,
  groups,
  isSampled,
  missing,
  stopped,
}: PastRequestsResponse): string[] {
  return [
    ...(requests.length + groups.length === 0 ? [NOTHING_FOUND] : []),
    `Searched from ${since} to ${until}.`,
    ...(isSampled ? ["This is a sample, because there were too many requests to store all. ~ marks an estimate."] : []),
    ...missing.map((region) => `${region} did not respond, so its requests are missing.`),
    ...stopped.map(({ region, at }) => `${region} had too much to read, and searched only back to ${at}.`),
  ];
}
