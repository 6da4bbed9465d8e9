// Headers that a route removes, sets and adds: in the client's request (as if they had not been sent), in the origin's
// request, and in the response to the client. The order is always: remove, set, add. The allowed names are checked with
// the configuration (config/schema/action-headers.ts). On shared fills the values are constants or client details that
// are in the key: callers of `toOrigin` pass only those, and an unknown detail sets nothing.

import type { Actions } from "../../config/schema/action-schema.ts";
import { asGatewaysRead, readsAs } from "../../config/schema/reserved-headers.ts";
import type { HeadersList } from "../http/headers-list.ts";
import type { Device } from "./device.ts";

/** Information about a client that the origin may be sent. */
export interface ClientInfo {
  readonly country?: string | undefined;
  readonly device?: Device | undefined;
  readonly address?: string | undefined;
  readonly scheme: "http" | "https";
  /** The site's host, with the port unless it is the scheme's default. */
  readonly host: string;
}

/** The client's request without the headers that the route removes. */
export function withoutRemoved(headers: HeadersList, names: readonly string[]): HeadersList {
  // Names with underscores are removed too, because gateways such as PHP's read `X_Market` as `X-Market`.
  return headers.only((name) => !names.includes(name) && !names.includes(asGatewaysRead(name)));
}

/**
 * Sets and adds the route's headers in the origin's request. If a client detail is unknown, `set` removes the header.
 */
export function toOrigin(headers: HeadersList, rules: NonNullable<Actions["request"]>, client: ClientInfo): void {
  for (const [name, value] of Object.entries(rules.set ?? {})) {
    const text = typeof value === "string" ? value : client[value.client];
    // Also remove the client's other spellings, such as `X_Market` for `X-Market`: gateways read them as the same
    // header.
    for (const [other] of [...headers]) if (readsAs(other, name.toLowerCase())) headers.delete(other);
    if (text !== undefined) headers.set(name, text);
  }
  for (const [name, value] of Object.entries(rules.add ?? {})) {
    const text = typeof value === "string" ? value : client[value.client];
    if (text !== undefined) headers.append(name, text);
  }
}

export function toClient(headers: HeadersList, rules: NonNullable<Actions["response"]>): void {
  for (const name of rules.remove ?? []) headers.delete(name.toLowerCase());
  for (const [name, value] of Object.entries(rules.set ?? {})) headers.set(name, value);
  for (const [name, value] of Object.entries(rules.add ?? {})) headers.append(name, value);
}
