// Where a client is: a point, and the source of that information. locate.ts creates places, choose-region.ts uses them,
// and `explain` shows the source, so that a guess is not mistaken for a fact.

import type { Continent } from "../../../config/runtime/geo/continents.ts";
import type { DataCentre } from "../../../config/runtime/geo/data-centres.ts";
import type { Coordinates } from "../../../config/runtime/geo/regions.ts";

/** A client's place. Country and continent are absent if only a point is known. */
export interface Place {
  readonly coordinates: Coordinates;
  /** ISO 3166 code (XK for Kosovo). */
  readonly country?: string;
  readonly continent?: Continent;
  /** Where the client's connection ends. Absent in the local run, which emulates distances from the client itself. */
  readonly dataCentre?: DataCentre;
  /**
   * How the client was located. `meridian-from`: by that header, in the local run. `cf`: by `request.cf`. `database`:
   * by IP address, in the MaxMind database. `region`: by the region that the client reached.
   */
  readonly source: "meridian-from" | "cf" | "database" | "region";
}
