// The part of Globalping's API that measurements use: `POST /v1/measurements` and `GET /v1/measurements/{id}`, after
// its published OpenAPI document and its server's schemas (jsdelivr/globalping, `src/measurement/schema/`), which are
// stricter. Fields of answers that are not needed are not checked.

import * as z from "zod";
import { millis } from "../../../config/units.ts";
import { observe } from "../observation.ts";
import type { ProbeResult } from "../summary.ts";

/** An HTTP measurement. `locations` can be an earlier measurement's id: then the same probes are used. */
export const measurementRequest = (url: URL, locations: string | readonly { country: string; limit: number }[]) => ({
  type: "http",
  // The server refuses the brackets of an IPv6 address, a name's final dot, and empty strings.
  target: url.hostname.replace(/^\[|[\].]$/g, ""),
  locations,
  measurementOptions: {
    protocol: url.protocol === "https:" ? "HTTPS" : "HTTP",
    port: Number(url.port) || (url.protocol === "https:" ? 443 : 80),
    request: { method: "GET", path: url.pathname, ...(url.search !== "" && { query: url.search.slice(1) }) },
  },
});

/** The answer to a new measurement (202). */
export const createdMeasurement = z.object({ id: z.string().regex(/^[\w-]{1,64}$/), probesCount: z.number() });

/** The answer to one that was refused. Only `params` says which fields are invalid, and why. */
export const measurementProblem = z.object({
  error: z.object({ type: z.string(), message: z.string(), params: z.record(z.string(), z.unknown()).optional() }),
});

/** A refusal's message, with the reason for each invalid field. */
export function reasonOf({ error: { message, params = {} } }: z.output<typeof measurementProblem>): string {
  const faults = Object.entries(params).map(([field, fault]) => `${field}: ${fault}`);
  return faults.length === 0 ? message : `${message} (${faults.join("; ")})`;
}

const time = z.number().nonnegative().nullable();
const finished = z.object({
  status: z.literal("finished"),
  statusCode: z.number(),
  headers: z.record(z.string(), z.union([z.string(), z.array(z.string())])),
  timings: z.object({ dns: time, tcp: time, tls: time, firstByte: time, download: time }),
});
const unfinished = z.object({ status: z.string(), failureSource: z.string().optional() });

export const measurement = z.object({
  /** Any other value than `in-progress` is final. */
  status: z.string(),
  results: z.array(
    z.object({
      probe: z.object({ country: z.string(), latitude: z.number(), longitude: z.number() }),
      result: z.union([finished, unfinished]),
    }),
  ),
});

export type GlobalpingMeasurement = z.output<typeof measurement>;
type TestResult = GlobalpingMeasurement["results"][number]["result"];

/**
 * One probe's result. Its time to first byte begins when the connection is open, like that of Meridian's own probes.
 */
export function resultOf(result: TestResult): ProbeResult {
  if (!("timings" in result)) {
    // `offline`: a probe of the first measurement was gone at the second.
    const source = result.failureSource === undefined ? "" : ` (${result.failureSource})`;
    return { kind: "failed", reason: `the probe reports: ${result.status}${source}` };
  }
  const { statusCode: status, headers, timings } = result;
  if (status < 200 || status > 299) return { kind: "failed", reason: `status ${status}`, status };
  if (timings.firstByte === null) return { kind: "failed", reason: "the probe reports no time" };
  const fields = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
  return {
    kind: "answered",
    observation: observe(status, fields),
    timeToFirstByte: millis(timings.firstByte),
    timeToLastByte: millis(timings.firstByte + (timings.download ?? 0)),
  };
}
