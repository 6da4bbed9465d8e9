// What the local launcher tells a running region after a file was saved. Deployments use none of this. A process cannot
// get new bindings, so it starts with spare ones, called links. The launcher points these at origins that are new or
// have moved.

/** The path on a region's control port to which the launcher posts `LinkedOrigins`. */
export const LINKS_PATH = "/links";
/**
 * The path that makes a local region's edges fetch the current version of the configuration at once. The response names
 * that version.
 */
export const RENEW_PATH = "/renew";
/** The path that makes a local region store its pending counts and requests, before its process stops. */
export const FLUSH_PATH = "/flush";

/**
 * The bindings for origins that were added or moved during a local run, by `linkKey`. A running process cannot get new
 * bindings, so the launcher assigns unused ones.
 */
export type LinkedOrigins = Readonly<Record<string, `ORIGIN_${string}`>>;

interface Address {
  readonly url: string;
  readonly host?: string | undefined;
}

/**
 * An origin's key in `LinkedOrigins`. It includes the address, so that a request under the previous configuration still
 * reaches the previous server.
 */
export const linkKey = (name: string, { url, host = "" }: Address): string => `${name} ${url} ${host}`;

let linked: LinkedOrigins | undefined;

export function setLinkedOrigins(origins: LinkedOrigins): void {
  linked = origins;
}

/**
 * Returns the binding for an origin that was added or moved during a local run; undefined for other origins. `atStart`
 * is the JSON of `LinkedOrigins` to use until `setLinkedOrigins` is called.
 */
export function linkedBinding(
  atStart: string | undefined,
  name: string,
  origin: Address,
): `ORIGIN_${string}` | undefined {
  linked ??= JSON.parse(atStart ?? "{}") as LinkedOrigins;
  return linked[linkKey(name, origin)];
}
