// Queries in PromQL that several panels of the Grafana dashboard have in common.

/** The series of a metric in the regions that are chosen at the top of the dashboard. */
export const chosen = (name: string, ...selectors: readonly string[]): string =>
  `${name}{${['region=~"$region"', ...selectors].join(",")}}`;

/** How much a counter grows each second. */
export const rate = (name: string, ...selectors: readonly string[]): string =>
  `rate(${chosen(name, ...selectors)}[$__rate_interval])`;

export const requests = (by: string, ...selectors: readonly string[]): string =>
  `sum ${by}(${rate("meridian_requests_total", ...selectors)})`;

/** Requests that match `part` over those that match `whole`: 0 if only `whole` has any, nothing without requests. */
const share = (part: string, whole: string, by = ""): string =>
  `(${requests(by, part)} or 0 * ${requests(by)}) / (${requests(by, whole)} > 0)`;

/** As the recorded series in alerts.yaml and `GET /v1/stats` define them. */
export const hitRatio = (by = ""): string => share('outcome=~"hit|stale|collapsed"', 'outcome!~"bypass|refused"', by);
export const ERROR_RATIO = share('status="5xx",outcome!="refused"', 'outcome!=""');

export const timeToFirstByte = (quantile: number, by: string): string =>
  `histogram_quantile(${quantile}, sum by (${by}) (${rate("meridian_time_to_first_byte_seconds_bucket")}))`;

/** A count that is 0 where nothing matches. */
export const countOf = (expr: string): string => `count(${expr}) or vector(0)`;
