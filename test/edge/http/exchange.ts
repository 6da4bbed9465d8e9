// Short ways to write requests, responses and policies for the tests of the HTTP core. All instants are from one fixed
// day.

import { type EpochMillis, epochMillis, millis } from "../../../config/runtime/units.ts";
import { routeSchema } from "../../../config/schema/schema.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { decideStore, type StoreDecision } from "../../../edge/http/store.ts";
import { type Freshness, type Policy, policyOf, type StoredResponse } from "../../../edge/http/stored-response.ts";

/** The time of the tests, a whole second. */
export const NOW = epochMillis(Date.UTC(2026, 10, 21, 12, 0, 0));

/** The HTTP-date this many seconds after `NOW`. */
export const dateIn = (seconds: number): string => new Date(NOW + seconds * 1000).toUTCString();

/** Headers from an object. An array gives several header lines. */
export function headersOf(values: Readonly<Record<string, string | readonly string[]>>): HeadersList {
  const headers = new HeadersList();
  for (const [name, value] of Object.entries(values)) {
    for (const line of typeof value === "string" ? [value] : value) headers.append(name, line);
  }
  return headers;
}

export type RouteOptions = Partial<Parameters<typeof routeSchema.parse>[0] & object> & Record<string, unknown>;

export const routeOf = (options: RouteOptions = {}) => routeSchema.parse({ name: "all", origin: "shop", ...options });

/** The policy of a route with these options, with a retention of seven days. */
export const policyWith = (options: RouteOptions = {}): Policy => policyOf(routeOf(options), 7 * 86_400);

export const POLICY = policyWith();

/**
 * Decides about a response to a GET request that arrived at `NOW`. The response was generated at `NOW`, unless given
 * otherwise.
 */
export function decide(
  response: Readonly<Record<string, string | readonly string[]>>,
  options: {
    request?: Readonly<Record<string, string>>;
    method?: string;
    url?: string;
    status?: number;
    policy?: Policy;
    bornAt?: EpochMillis;
    personal?: boolean;
  } = {},
): StoreDecision {
  const { request = {}, method = "GET", status = 200, policy = POLICY, bornAt = NOW, personal } = options;
  return decideStore(
    { method, url: options.url, headers: headersOf(request), ...(personal === undefined ? {} : { personal }) },
    { status, headers: headersOf(response), bornAt, receivedAt: NOW },
    policy,
  );
}

/** The freshness with which a response is stored. Fails the test if it is not stored. */
export function freshnessOf(...parameters: Parameters<typeof decide>): Freshness {
  const decision = decide(...parameters);
  if (decision.kind !== "store") throw new Error(`not stored: ${decision.reason}`);
  return decision.freshness;
}

/** Why a response is not stored; "stored" if it is. */
export function refusalOf(...parameters: Parameters<typeof decide>): string {
  const decision = decide(...parameters);
  return decision.kind === "refuse" ? decision.reason : "stored";
}

/** A stored response with these headers, generated at `NOW` and fresh for 60 s unless given otherwise. */
export function storedWith(
  headers: Readonly<Record<string, string | readonly string[]>> = {},
  freshness: Partial<Freshness> = {},
  status = 200,
): StoredResponse {
  return {
    status,
    headers: headersOf(headers),
    freshness: {
      bornAt: NOW,
      freshFor: millis(60_000),
      staleWhileRevalidateFor: millis(0),
      staleIfErrorFor: millis(0),
      mustRevalidate: false,
      alwaysRevalidate: false,
      ...freshness,
    },
  };
}
