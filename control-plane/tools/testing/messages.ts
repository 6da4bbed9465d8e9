// The messages between a test's process and the launcher that it has started (launcher-process.node.ts, main.node.ts).

import type { Advice } from "../../../config/runtime/advice.ts";
import type { RegionId } from "../../../config/runtime/world/regions.ts";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import type { Probe } from "../../../edge/advice/probes.ts";

export interface CdnOptions {
  /** The path of a configuration, or one as `defineConfig` takes it. By default the project's. */
  readonly config?: string | ConfigInput | undefined;
  /** Replaces the address of every origin: scheme, host and port. */
  readonly origin?: string | undefined;
  /** By default all of the configuration. Each is a process, so fewer start faster. */
  readonly regions?: readonly RegionId[] | undefined;
}

/** A request that Meridian has sent to an origin. */
export interface OriginRequest {
  /** The origin's name in the configuration. */
  readonly origin: string;
  readonly method: string;
  /** Path and query. */
  readonly path: string;
  /** By lower-case name. Repeated headers are joined. */
  readonly headers: Readonly<Record<string, string>>;
}

/** Where a run listens. */
export interface RunAddresses {
  readonly url: string;
  readonly api: string;
  readonly token: string;
}

export type Question =
  | { readonly kind: "start"; readonly options: CdnOptions }
  /** Waits for the fills under way, for at most `patienceMillis`. */
  | { readonly kind: "settle"; readonly patienceMillis: number }
  | { readonly kind: "origin-requests" }
  | { readonly kind: "advice"; readonly probe: Probe };

/** The result of each question. */
export interface Results {
  readonly start: RunAddresses;
  readonly settle: "settled" | "busy";
  readonly "origin-requests": readonly OriginRequest[];
  readonly advice: readonly Advice[];
}

export interface Asked {
  readonly id: number;
  readonly question: Question;
}

export type Answered = { readonly id: number } & ({ readonly result: unknown } | { readonly error: string });
