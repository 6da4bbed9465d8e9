// Remembers the endpoints at which an origin has held a call while it responded to later requests in time. Such long
// polls are not waiting for a worker of the origin. So they neither show how loaded the origin is, nor take a place
// under its adaptive limit. One prompt response removes an endpoint from the list, and an overload begins with prompt
// responses.

import { hash32 } from "../../config/runtime/hash.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";

/** How many endpoints are remembered: more than a site polls. */
const POLLED_ENDPOINTS = 64;

/** Hashes a path without its query and ids, so that `/poll/17` equals `/poll/42`. */
const endpointOf = (path: string): number =>
  hash32(
    path
      .replace(/\?.*/, "")
      .split("/")
      .map((segment, index) => (index > 1 && /\d/.test(segment) ? "*" : segment))
      .join("/"),
  );

export class LongPolls {
  readonly #endpoints = new Map<number, true>();

  has(path: string): boolean {
    return this.#endpoints.size > 0 && this.#endpoints.has(endpointOf(path));
  }

  add(path: string): void {
    setLatest(this.#endpoints, endpointOf(path), true, POLLED_ENDPOINTS);
  }

  delete(path: string): void {
    this.#endpoints.delete(endpointOf(path));
  }
}
