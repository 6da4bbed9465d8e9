// The paths, headers and types that the launcher shares with the Worker when Meridian runs inside a test.

/** The path at which a region's control port tells how many fills its shards have under way. */
export const FILLS_PATH = "/fills";

/** The path at which a region's control port advances its clock. */
export const ADVANCE_PATH = "/advance";

/**
 * The binding that tells a starting region by how many milliseconds a test has advanced the clock. Absent if it has
 * not.
 */
export const ADVANCED_BINDING = "MERIDIAN_ADVANCED_MILLIS";

/** The request header with a JSON object whose members replace those of `request.cf`. `up` reads it too. */
export const CF_HEADER = "meridian-cf";

/**
 * The header of requests to the local process that holds the bindings of the team's own code. It carries the cluster
 * key, and names the target Durable Object.
 */
export const BINDING_SERVER_HEADER = "meridian-internal-bindings";

/** A value on its way between a test and the runtime (test-values.web.ts). */
export type Packed = null | boolean | number | string | readonly [kind: string, ...parts: unknown[]];

/** A binding's name, and the methods that are called on it in turn, as in `DB.prepare(sql).bind(1).first()`. */
export interface Chain {
  readonly binding: string;
  readonly calls: readonly (readonly [method: string, args: Packed])[];
}

export type Outcome = { readonly value: Packed } | { readonly error: string };
