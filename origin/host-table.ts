// What a node remembers about each host of one origin. Under a wildcard, clients can invent any number of hosts.
// So the table keeps only those that were used last, and a forgotten host starts anew.

import { setLatest } from "../config/runtime/set-latest.ts";
import { ORIGIN_LIMITS } from "./limits.ts";

/** The host that a client has asked for. Requests without one count as one host. */
export type Host = string | undefined;

export class HostTable<Row> {
  readonly #rows = new Map<Host, Row>();
  readonly #newRow: () => Row;

  constructor(newRow: () => Row) {
    this.#newRow = newRow;
  }

  /** The host's row, which is added if it has none. */
  of(host: Host): Row {
    const row = this.#rows.get(host) ?? this.#newRow();
    setLatest(this.#rows, host, row, ORIGIN_LIMITS.hosts);
    return row;
  }
}
