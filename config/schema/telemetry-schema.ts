// The schema of everything that leaves the deployment about its requests: logs, traces and metrics. Nothing does by
// default.

import * as z from "zod";
import { whyReserved } from "./reserved-headers.ts";
import { headerNameUnless, secretName } from "./rules.ts";

/** A header for a telemetry receiver: its name, and the secret that holds its value. */
const receiverSecret = z.strictObject({
  name: headerNameUnless((name) => (name === "authorization" ? undefined : whyReserved(name))),
  secret: secretName,
});

export type ReceiverSecret = z.output<typeof receiverSecret>;

/**
 * The fields that a line of the request log can have. `cause`: why no store served the request; `cache`: the response's
 * Cache-Status; `bytes`: the announced length of its body.
 */
const LOG_FIELDS = [
  "time",
  "requestId",
  "region",
  "method",
  "host",
  "path",
  "status",
  "outcome",
  "cause",
  "by",
  "route",
  "took",
  "client",
  "country",
  "cache",
  "bytes",
  "userAgent",
  "referer",
] as const;
export type LogField = (typeof LOG_FIELDS)[number];

/** The default fields of the request log. They reveal nothing about a person beyond what `tailClients` allows. */
const USUAL_FIELDS = LOG_FIELDS.filter((name) => name !== "userAgent" && name !== "referer");

/** A log of all requests: a line of JSON for each, in compressed batches. */
export const requestLogSchema = z.strictObject({
  /**
   * A URL that takes POSTs of `application/x-ndjson`, or an R2 bucket by its binding in wrangler.toml:
   * `{ bucket: "LOGS" }`. The local run writes `.meridian/logs/requests.ndjson` instead.
   */
  to: z.union([
    z.url({ protocol: /^https?$/ }).max(2_048),
    z.strictObject({
      bucket: z.string().regex(/^[A-Z][A-Z0-9_]{0,63}$/, 'a binding in capital letters, such as "LOGS"'),
    }),
  ]),
  /** A header for the receiver, such as `Authorization`. `secret` names the secret that holds its value. */
  secretHeader: receiverSecret.optional(),
  /** The percentage of requests that are logged, chosen at random. */
  percent: z.number().gt(0).max(100).default(100),
  /**
   * The fields that are logged for each request. Signatures of URLs are never logged, and clients' addresses only as
   * `tailClients` allows.
   */
  fields: z.array(z.enum(LOG_FIELDS)).min(1).default(USUAL_FIELDS),
});

export type RequestLogSettings = z.output<typeof requestLogSchema>;

/** Traces of requests, for a collector of OpenTelemetry. */
export const tracesSchema = z.strictObject({
  /**
   * The collector's URL for traces in OTLP/HTTP, with its path, such as https://otel.example/v1/traces. It must accept
   * JSON.
   */
  to: z.url({ protocol: /^https?$/ }).max(2_048),
  /** A header for the collector, such as `Authorization`. `secret` names the secret that holds its value. */
  secretHeader: receiverSecret.optional(),
  /**
   * The percentage of requests that are traced, chosen at random. If a client sends a valid `traceparent`, that decides
   * instead.
   */
  percent: z.number().gt(0).max(100).default(1),
});

export type TracesSettings = z.output<typeof tracesSchema>;

/** The settings for pushing metrics to an OpenTelemetry collector. */
export const metricsSchema = z.strictObject({
  /**
   * The collector's URL for metrics in OTLP/HTTP, with its path, such as https://otel.example/v1/metrics. It must
   * accept JSON.
   */
  to: z.url({ protocol: /^https?$/ }).max(2_048),
  /** A header for the collector, such as `Authorization`. `secret` names the secret that holds its value. */
  secretHeader: receiverSecret.optional(),
  /** How often each region sends its metrics while it has requests. */
  everySeconds: z.int().min(5).max(3_600).default(60),
});

/** What the deployment sends to your own tools. Without these settings, it sends nothing. */
export const telemetrySchema = z.strictObject({
  /** A log of all requests, sent to a URL or an R2 bucket. */
  requestLog: requestLogSchema.optional(),
  /** Traces of a part of the requests, sent to a collector of OpenTelemetry. */
  traces: tracesSchema.optional(),
  /**
   * Metrics, sent to a collector of OpenTelemetry. Prometheus needs no setting: it reads `GET /metrics` of the control
   * API.
   */
  metrics: metricsSchema.optional(),
});

export type MetricsSettings = z.output<typeof metricsSchema>;
