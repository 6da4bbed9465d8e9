// What the local launcher tells a running region after a file was saved. Deployments use none of this.
// A process cannot get new bindings, so it starts with spare links, which the launcher leads to origins that are new or
// have moved.

/** The path at which a region's control port takes its `LinkedOrigins`. */
export const LINKS_PATH = "/links";
/** The path at which a region's edges fetch the version at once. The response is the version that they then use. */
export const RENEW_PATH = "/renew";

/** The binding of each origin's link, by `linkKey`. */
export type LinkedOrigins = Readonly<Record<string, `ORIGIN_${string}`>>;

interface Address {
  readonly url: string;
  readonly host?: string | undefined;
}

/** It includes the address, so that a request under the version before still reaches the origin before. */
export const linkKey = (name: string, { url, host = "" }: Address): string => `${name} ${url} ${host}`;

let linked: LinkedOrigins | undefined;

/** Replaces the links that this isolate knows. */
export function setLinkedOrigins(origins: LinkedOrigins): void {
  linked = origins;
}

/** The binding that an origin got by a reload. `atStart`: the JSON of `LinkedOrigins` that the process started with. */
export function linkedBinding(
  atStart: string | undefined,
  name: string,
  origin: Address,
): `ORIGIN_${string}` | undefined {
  linked ??= JSON.parse(atStart ?? "{}") as LinkedOrigins;
  return linked[linkKey(name, origin)];
}
