// What traces and metrics share in the JSON encoding of OTLP: 64-bit integers are strings, and attributes are lists of
// typed values. https://opentelemetry.io/docs/specs/otlp/#json-protobuf-encoding

import { LIMITS } from "../../limits.ts";
import { parseJson } from "../parse-json.ts";

type Attribute = string | number | readonly string[];

/** Attributes without those that are undefined. Numbers must be integers. */
export const attributesOf = (attributes: Readonly<Record<string, Attribute | undefined>>): object[] =>
  Object.entries(attributes).flatMap(([key, value]) =>
    value === undefined ? [] : [{ key, value: encodeValue(value) }],
  );

function encodeValue(value: Attribute): object {
  if (typeof value === "string") return { stringValue: value };
  if (typeof value === "number") return { intValue: `${value}` };
  return { arrayValue: { values: value.map(encodeValue) } };
}

/** Milliseconds since 1970 as nanoseconds. A double cannot hold today's nanoseconds, but it holds microseconds. */
export const inNanoseconds = (at: number): string => `${Math.round(at * 1_000)}000`;

/** The part of a batch that a receiver rejected although it reported success. That part is never sent again. */
export interface PartialSuccess {
  /** The number of rejected spans or data points; 0 if the receiver only warns. */
  readonly rejected: number;
  readonly reason: string;
}

interface ExportResponse {
  readonly partialSuccess?: { readonly [Name in "rejectedSpans" | "rejectedDataPoints" | "errorMessage"]?: unknown };
}

/**
 * Reads `partialSuccess` from a collector's response. Undefined if it is absent or empty, which means that everything
 * was accepted.
 */
function partialSuccessOf(body: string): PartialSuccess | undefined {
  const partial = (parseJson(body) as ExportResponse | null | undefined)?.partialSuccess;
  const rejected = Math.max(0, Math.floor(Number(partial?.rejectedSpans ?? partial?.rejectedDataPoints))) || 0;
  const message = partial?.errorMessage;
  const reason = typeof message === "string" ? message.slice(0, LIMITS.exportResponseCharacters.logged) : "";
  return rejected === 0 && reason === "" ? undefined : { rejected, reason };
}

/** How to read a collector's responses: the statuses after which a batch may be sent again, and partial successes. */
export const OTLP = { retried: [429, 502, 503, 504], partialSuccessOf } as const;
