// Looks up addresses for the front door in a MaxMind-format database, through `maxmind`, in the launcher's own process.
// The edge opens the same file; this look-up exists because the network picks a region before any edge sees
// a request. An IPv6 address in a database of IPv4 would silently find a wrong record, so it is not looked up there.

import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { Reader, type Response } from "maxmind";
import { type AddressRecord, readAddressRecord } from "../../../config/runtime/geo/address-record.ts";

/** The address database that comes with the dependencies: countries only, under a free licence. */
export const GEO_DATABASE = fileURLToPath(
  import.meta.resolve("@ip-location-db/geo-whois-asn-country-mmdb/geo-whois-asn-country.mmdb"),
);

/** Opens a database file. Throws if it cannot be read or is not a database. */
export async function openGeoDatabase(file: string): Promise<(address: string) => AddressRecord> {
  const reader = new Reader<Response>(await readFile(file));
  return (address) =>
    address.includes(":") && reader.metadata.ipVersion === 4 ? {} : readAddressRecord(reader.get(address));
}
