// One line of the request log (config/schema/telemetry-schema.ts). It describes the response's headers: `took` is the
// time until then, and `bytes` the announced length. Counting the bytes would pass every body through the script.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import { withoutSignature } from "../../config/runtime/url/signed-url.ts";
import type { LogField, RequestLogSettings } from "../../config/schema/telemetry-schema.ts";
import type { RequestRecord } from "./record.ts";

/** A request's log line as JSON, with the configured fields in their order. Fields without a value are omitted. */
export function logEntry(
  { fields }: Pick<RequestLogSettings, "fields">,
  record: RequestRecord,
  region: RegionId,
): string {
  const entry: Partial<Record<LogField, string | number | undefined>> = {};
  for (const field of fields) entry[field] = READERS[field](record, region);
  return `${JSON.stringify(entry)}\n`;
}

/** The most recently formatted second, cached because many lines share it. */
let written = { second: Number.NaN, text: "" };

/** Formats a time like `toISOString`, but faster: that call would take a third of the time for a log line. */
function timeOf(at: EpochMillis): string {
  const second = Math.floor(at / 1_000);
  if (second !== written.second) written = { second, text: new Date(at).toISOString().slice(0, -"000Z".length) };
  return `${written.text}${`${at - 1_000 * second}`.padStart(3, "0")}Z`;
}

/** The maximum logged length of a User-Agent or Referer. */
const MAX = 512;

const READERS: Readonly<Record<LogField, (record: RequestRecord, region: RegionId) => string | number | undefined>> = {
  time: ({ line }) => timeOf(line.at),
  requestId: ({ line }) => line.requestId,
  region: (_, region) => region,
  method: ({ line }) => line.method,
  host: ({ line }) => line.host,
  path: ({ line }) => line.path,
  status: ({ line }) => line.status,
  outcome: ({ line }) => line.outcome,
  cause: ({ line }) => line.cause,
  by: ({ response }) => response.answered?.by ?? "none",
  route: ({ line }) => line.route,
  took: ({ line }) => line.took,
  client: ({ line }) => line.client,
  country: ({ line }) => line.country,
  cache: ({ response }) => response.cacheStatus,
  bytes: ({ response }) => response.bytes,
  userAgent: ({ request }) => request.received.headers.get("user-agent")?.slice(0, MAX),
  // Strip the signature: a page's signed URL appears in the Referer of all its images.
  referer: ({ request }) => withoutSignature(request.received.headers.get("referer") ?? "").slice(0, MAX) || undefined,
};
