// What a node remembers about each host of one origin. Under a wildcard, clients can invent any number of hosts. So the
// table retains only the most recently used hosts, and an evicted host starts with a new row.

import { setLatest } from "../config/runtime/set-latest.ts";
import { ORIGIN_LIMITS } from "./limits.ts";

/** The host that a client has requested. Requests without a host count as one host. */
export type Host = string | undefined;

export class HostTable<Row> {
  readonly #rows = new Map<Host, Row>();
  readonly #newRow: () => Row;

  constructor(newRow: () => Row) {
    this.#newRow = newRow;
  }

  /** The host's row, which is added if the host has none. */
  of(host: Host): Row {
    const row = this.#rows.get(host) ?? this.#newRow();
    setLatest(this.#rows, host, row, ORIGIN_LIMITS.hosts);
    return row;
  }
}
