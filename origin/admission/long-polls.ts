// Remembers the endpoints at which an origin has held a call while it answered later requests in time. Such long polls
// wait for no worker. So they neither show how the origin does, nor take a place under its adaptive limit. One prompt answer
// ends that, and an overload begins with prompt answers.

import { hash32 } from "../../config/runtime/hash.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";

/** More endpoints than a site polls. */
const POLLED_ENDPOINTS = 64;

/** A path without its query, and without later segments that may be a client's id or a time. */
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
