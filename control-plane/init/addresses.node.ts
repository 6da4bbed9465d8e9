// Looks up the addresses of a site's name, and their countries in the address database that comes with the package. No
// service but the machine's resolver is queried.

import { lookup } from "node:dns/promises";
import { parseIpAddress } from "../../config/runtime/geo/ip-address.ts";
import { GEO_DATABASE, openGeoDatabase } from "../local/door/geo-database.node.ts";
import { socketHost } from "../site/origin-address.node.ts";
import type { RegisteredAddress } from "./place-proposal.ts";

/** The addresses of a URL's host name; none if it does not resolve. */
export async function addressesOf(hostname: string): Promise<RegisteredAddress[]> {
  const found = await lookup(socketHost(hostname), { all: true }).catch(() => []);
  const addresses = found.map(({ address }) => ({ address, key: parseIpAddress(address)?.lookup }));
  const recordOf = addresses.some(({ key }) => key !== undefined) ? await openGeoDatabase(GEO_DATABASE) : undefined;
  return addresses.map(({ address, key }) => ({ address, country: key && recordOf?.(key).country }));
}
