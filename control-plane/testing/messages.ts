// The messages between a test's process and the launcher that it has started (launcher-process.node.ts, main.node.ts).

import type { Advice } from "../../config/runtime/explain/advice-schema.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Chain, Outcome } from "../../config/runtime/testing/test-run.ts";
import type { ConfigInput } from "../../config/schema/schema.ts";
import type { Probe } from "../../edge/advice/probes.ts";
import type { PurgeRequest, Receipt } from "../client/messages.ts";
import type { StubMethods } from "../local/own-code/given-bindings.ts";

/** The control API's address and token, for `MeridianClient`. */
export interface Control {
  readonly api: string;
  readonly token: string;
}

/**
 * Starts a site that needs the control API's address and token. Returns the site's address, or nothing to keep the
 * configured origin.
 */
// biome-ignore lint/suspicious/noConfusingVoidType: a function without `return` has this type
export type StartSite = (control: Control) => string | URL | void | Promise<string | URL | void>;

export interface CdnOptions {
  /** The path of a configuration, or one as `defineConfig` takes it. By default the project's. */
  readonly config?: string | ConfigInput | undefined;
  /**
   * Replaces the address (scheme, host and port) of every origin, or of each named one. Or pass a function that starts
   * your site and returns its address; it runs before the CDN starts.
   */
  readonly origin?: string | URL | Readonly<Record<string, string | URL>> | StartSite | undefined;
  /** The regions to run; by default all that are configured. Each is a process, so fewer start faster. */
  readonly regions?: readonly RegionId[] | undefined;
  /**
   * Variables and secrets, as texts or JSON values. They override wrangler's files and the environment. To mock a
   * binding, pass an object with methods, which run in the test's process. A function `f` is short for `{ fetch: f }`.
   */
  readonly env?: Readonly<Record<string, unknown>> | undefined;
}

export interface RunOptions extends CdnOptions {
  readonly origin?: string | Readonly<Record<string, string>> | undefined;
}

export interface Started extends Control {
  readonly url: string;
  /** The type of each emulated binding of the team's own code, by the binding's name. */
  readonly bindings: Readonly<Record<string, string>>;
}

/** A request that Meridian has sent to an origin. */
export interface OriginRequest {
  /** The origin's name in the configuration. */
  readonly origin: string;
  readonly method: string;
  /** The request's path and query. */
  readonly path: string;
  /** The request's headers by lower-case name. Repeated headers are joined. */
  readonly headers: Readonly<Record<string, string>>;
}

export type Question =
  /** Reserves the control API's address and token, before the start. */
  | { readonly kind: "reserve"; readonly options: RunOptions }
  | { readonly kind: "start"; readonly options: RunOptions; readonly stubs: StubMethods }
  | { readonly kind: "binding"; readonly chain: Chain }
  | { readonly kind: "scheduled"; readonly cron: string; readonly time: number }
  /** Waits for the fills under way, for at most `timeoutMillis`. */
  | { readonly kind: "waitForFills"; readonly timeoutMillis: number }
  | { readonly kind: "origin-requests" }
  | { readonly kind: "advice"; readonly probe: Probe }
  | { readonly kind: "advance"; readonly seconds: number }
  | { readonly kind: "begin-outage"; readonly fault: string }
  | { readonly kind: "end-outage"; readonly fault: string }
  /**
   * Tells the launcher to purge without waiting for regions that are down (missed-purges.node.ts). If none is down, it
   * does nothing, and the test's process sends the purge.
   */
  | { readonly kind: "purge-in-outage"; readonly request: Omit<PurgeRequest, "dryRun"> };

/** The launcher's result for each kind of `Question`. */
export interface Results {
  readonly reserve: Control;
  readonly start: Started;
  readonly binding: Outcome;
  readonly scheduled: unknown;
  readonly waitForFills: "idle" | "busy";
  readonly "origin-requests": readonly OriginRequest[];
  readonly advice: readonly Advice[];
  readonly advance: unknown;
  readonly "begin-outage": unknown;
  readonly "end-outage": unknown;
  readonly "purge-in-outage": Receipt | undefined;
}

export interface Call {
  readonly id: number;
  readonly question: Question;
}

export type Reply = { readonly id: number } & ({ readonly result: unknown } | { readonly error: string });

/** The launcher's call of a stub, which is a binding that the test has replaced. */
export interface StubCall {
  readonly call: number;
  readonly chain: Chain;
}
export interface StubReply {
  readonly call: number;
  readonly outcome: Outcome;
}
