// The rehearsal: before `deploy` takes a site's traffic, it purges the hosts' old pages and prefetches their first
// pages, through the control API. Each run makes its own token, so any machine that may deploy can rehearse. The token
// can only purge and prefetch, lasts an hour, and is never shown or stored.

import { RUN_TOKEN_VARIABLE } from "../../../config/deployment/deployment-check.ts";
import { hostPattern, type PublicRoute } from "../../../config/deployment/public-routes.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { ROUTES } from "../../api/routes.ts";
import { bareValue } from "../../input/bare-value.ts";
import { ACCESS_VARIABLES, ApiClient } from "../../operations/client.node.ts";
import { type CommandFailure, describeFailure } from "../../operations/failure.ts";
import { OPERATION_LIMITS } from "../../operations/limits.ts";
import { makeToken } from "../secrets/new-token.node.ts";
import { hostConnector } from "./arrival.node.ts";

/**
 * The lifetime of the token that `deploy` makes for its own purge and prefetch. It is long because wrangler may wait
 * for a person's input.
 */
const RUN_TOKEN_MILLIS = 3_600_000;
/** The timeout for prefetching a site's home page. It outlasts Cloudflare's 19 seconds for connecting to an origin. */
const FIRST_PAGE_MILLIS = 30_000;

/**
 * Creates a temporary API token for `deploy` itself. `options` makes wrangler upload the token's digest with the
 * Worker.
 */
export function makeRunToken(): { readonly token: string; readonly options: readonly string[] } {
  const { token, record } = makeToken({ name: "", scopes: [] });
  return { token, options: ["--var", `${RUN_TOKEN_VARIABLE}:${record.sha256}:${Date.now() + RUN_TOKEN_MILLIS}`] };
}

/**
 * The result of prefetching a first page. `no-origin`: the origin was unreachable. `skipped`: the prefetch did not test
 * the origin.
 */
export type Rehearsed =
  | { readonly kind: "responded"; readonly status: number }
  | { readonly kind: "no-origin" | "skipped"; readonly cause: string };

/** The calls of the control API that `deploy` makes before it takes a site's traffic. */
export interface Rehearsal {
  /** Purges the routes' hosts. Returns the reason if that fails. */
  purge(routes: readonly PublicRoute[]): Promise<string | undefined>;
  /** Prefetches a URL in a region. That follows the origin's redirects, but runs none of the route's actions. */
  request(url: string, region: RegionId): Promise<Rehearsed>;
}

/**
 * Returns the purge and prefetch calls to the control API at `api`, which `signal` aborts. Undefined if no request may
 * leave this machine.
 */
export function rehearsalAt(api: string, token: string, signal: AbortSignal): Rehearsal | undefined {
  const connect = hostConnector();
  if (connect === undefined) return undefined;
  const variable = (name: string): string | undefined => bareValue(process.env[name] ?? "") || undefined;
  const access = {
    clientId: variable(ACCESS_VARIABLES.clientId),
    clientSecret: variable(ACCESS_VARIABLES.clientSecret),
  };
  const using = async <Result>(call: (client: ApiClient) => Promise<Result>): Promise<Result> => {
    const dispatcher = connect();
    const end = (): void => void dispatcher.destroy();
    signal.addEventListener("abort", end);
    return call(new ApiClient(api, token, access, dispatcher)).finally(() => {
      signal.removeEventListener("abort", end);
      end();
    });
  };
  return {
    purge: (routes) => using((client) => purge(client, routes)),
    request: (url, region) => using((client) => request(client, url, region)),
  };
}

const clauseOf = (failure: CommandFailure): string => (describeFailure(failure)[0] ?? "").replace(/\.$/, "");

async function purge(client: ApiClient, routes: readonly PublicRoute[]): Promise<string | undefined> {
  const hosts = [...new Set(routes.map(hostPattern))];
  // A purge by host cannot express a pattern such as `*example.com`.
  const scope = hosts.some((host) => /^\*(?!\.)/.test(host)) ? { everything: true } : { hosts };
  const { purgeWaitSeconds: timeoutSeconds, responseMillis } = OPERATION_LIMITS;
  const body = { ...scope, wait: "complete", timeoutSeconds, reason: "deploy takes these hosts" } as const;
  const result = await client.call(
    ROUTES.purge,
    { query: {}, body },
    { timeoutMillis: timeoutSeconds * 1000 + responseMillis },
  );
  if (result.kind === "failed") return clauseOf(result.failure);
  return result.status === 200 ? undefined : `the purge was not complete after ${timeoutSeconds} s`;
}

async function request(client: ApiClient, url: string, region: RegionId): Promise<Rehearsed> {
  let result: Rehearsed = { kind: "skipped", cause: `the first page is not cached in ${region}` };
  let hasBegun = false;
  const body = { urls: [url], regions: [region] };
  const failure = await client.follow(ROUTES.prefetch, { body }, FIRST_PAGE_MILLIS, (line) => {
    hasBegun = true;
    if (line.kind === "failed") result = { kind: "skipped", cause: line.detail.replace(/\.$/, "") };
    if (line.kind === "visited") result = resultOf(line.status, line.outcome);
    return "more";
  });
  if (failure === undefined) return result;
  return hasBegun && failure.kind === "unreachable" && /TIMEOUT/.test(failure.code)
    ? { kind: "no-origin", cause: `no response came within ${FIRST_PAGE_MILLIS / 1000} s` }
    : { kind: "skipped", cause: clauseOf(failure) };
}

/** What a prefetch's status and outcome say about the origin. */
export function resultOf(status: number, outcome: string): Rehearsed {
  if (status === 502 || status === 504) return { kind: "no-origin", cause: `it responds with ${status}` };
  // An error of Meridian's own says nothing about the origin: a new region may still be cut off.
  return outcome === "error"
    ? { kind: "skipped", cause: `Meridian responds with ${status}` }
    : { kind: "responded", status };
}
