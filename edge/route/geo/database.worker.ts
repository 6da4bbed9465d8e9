// Looks up addresses in a MaxMind-format file. It is used in local mode, where the platform does not place clients; the
// production bundle does not contain the file. The reader keeps the whole file in memory. The library gets only
// validated addresses, because for incomplete and private addresses, and for IPv6 addresses in an IPv4 file, it returns
// wrong results without an error.

import { Reader, type Response } from "maxmind";
import { type AddressRecord, readAddressRecord } from "../../../config/runtime/geo/address-record.ts";
import { parseIpAddress } from "../../../config/runtime/geo/ip-address.ts";
import type { Database } from "./locate.ts";

/** The global that `nodejs_compat` provides, which the platform's types omit. */
declare const Buffer: { from(data: ArrayBuffer): ConstructorParameters<typeof Reader>[0] };

/** The records in the file `data`. Throws if `data` is not a MaxMind file. */
export function openDatabase(data: ArrayBuffer): Database {
  const reader = new Reader<Response>(Buffer.from(data));
  return (address: string): AddressRecord => {
    const lookup = parseIpAddress(address)?.lookup;
    if (lookup === undefined) return {};
    // In an IPv4 file, the first bits of an IPv6 address would lead to the record of some IPv4 network.
    if (lookup.includes(":") && reader.metadata.ipVersion === 4) return {};
    return readAddressRecord(reader.get(lookup));
  };
}
