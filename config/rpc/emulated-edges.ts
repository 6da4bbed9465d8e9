// What the local launcher tells a region's process about the data centres that it emulates. The front door names the
// data centre of each request, and a binding says where the edges' calls lead. Deployments read neither.

import type { Coordinates } from "../runtime/geo/regions.ts";

/**
 * The header with the code of a request's data centre. It needs no signature: locally, any client may choose its place.
 */
export const DATA_CENTRE_HEADER = "meridian-internal-data-centre";

/** Where one binding leads. */
export interface Destination {
  /**
   * The binding that the edges call instead. If it is a link, it has the usual link's injected faults but no length.
   */
  readonly binding: string;
  readonly place: Coordinates;
}

/** The JSON of `MERIDIAN_DESTINATIONS`, by the names of bindings. Empty if distances are not emulated. */
export type Destinations = Readonly<Record<string, Destination>>;
