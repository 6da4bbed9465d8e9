// What the launcher and the script of a run for tests agree on.

/** The path at which a region's control port tells how many fills its shards have under way. */
export const FILLS_PATH = "/fills";

/** The path at which a region's control port advances its clock. */
export const ADVANCE_PATH = "/advance";

/** The binding that tells a starting region how many milliseconds a test has let pass. Absent if it never has. */
export const ADVANCED_BINDING = "MERIDIAN_ADVANCED_MILLIS";

/** The request header with a JSON object whose members replace those of `request.cf`. `up` reads it too. */
export const CF_HEADER = "meridian-cf";

/** The header of each request to the binding server: the cluster key, and which object it is meant for. */
export const BINDING_SERVER_HEADER = "meridian-internal-bindings";

/** A value on its way between a test and the runtime (test-values.web.ts). */
export type Packed = null | boolean | number | string | readonly [kind: string, ...parts: unknown[]];

/** A binding's name, and the methods that are called on it in turn, as in `DB.prepare(sql).bind(1).first()`. */
export interface Chain {
  readonly binding: string;
  readonly calls: readonly (readonly [method: string, args: Packed])[];
}

export type Outcome = { readonly value: Packed } | { readonly error: string };
