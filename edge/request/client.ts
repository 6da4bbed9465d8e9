// Which information about a client is trusted. In production: the platform's address and `request.cf`. Locally: what
// the front door signs, and the place or address that the client claims, which is a purpose of local mode. Headers that
// a client could have sent are never trusted: locally the runtime invents `cf` and forwards `CF-Connecting-IP`, and in
// production `Meridian-From` has no meaning. Untrusted information does not leave this file.

import { parseIpAddress } from "../../config/runtime/geo/ip-address.ts";
import type { CfPlace } from "../route/geo/locate.ts";

/** The platform's information about a connection. */
export interface CfInfo extends CfPlace {
  readonly connectingIp?: string | undefined;
  readonly scheme?: "http" | "https" | undefined;
}

export interface TrustedClient {
  /** The normalized address (ip-address.ts); absent if no trusted source provides it. */
  readonly address?: string;
  readonly scheme: "http" | "https";
  /** The value of `Meridian-From`, not parsed yet. Only in local mode. */
  readonly from?: string;
  /** The client's location from `request.cf`. Only in production. */
  readonly cf?: CfPlace;
}

/**
 * Selects the trusted information. `assertion` is an address from a header whose signature and age have been verified.
 * `assertedScheme` is from the same header.
 */
export function clientOf(input: {
  readonly cf?: CfInfo | undefined;
  readonly assertion?: string | undefined;
  readonly assertedScheme?: "http" | "https" | undefined;
  readonly meridianFrom?: string | undefined;
  readonly local: boolean;
}): TrustedClient {
  if (input.local) {
    const address = localAddress(input.meridianFrom, input.assertion);
    // The front door and the regions' own ports use plain HTTP, whatever a client writes into X-Forwarded-Proto.
    return { address, scheme: input.assertedScheme ?? "http", from: input.meridianFrom };
  }
  const address = parseIpAddress(input.cf?.connectingIp ?? "")?.text;
  const scheme = input.cf?.scheme ?? "https";
  if (input.cf === undefined) return { address, scheme };
  const { country, continent, latitude, longitude, colo } = input.cf;
  return { address, scheme, cf: { country, continent, latitude, longitude, colo } };
}

/** A client's address in the local run: the one in `Meridian-From`, or else the one that the front door asserts. */
export const localAddress = (from = "", asserted = ""): string | undefined =>
  (parseIpAddress(from.trim()) ?? parseIpAddress(asserted))?.text;
