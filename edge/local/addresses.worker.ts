// The address database in a region's process. It takes more memory than the script, and most runs have only clients on
// this machine. So it is read from disk for the first request that names a public address.

import { CLIENT_HEADER, parseClientAssertion } from "../../config/rpc/client-assertion.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { parseIpAddress } from "../../config/runtime/geo/ip-address.ts";
import { openDatabase } from "../route/geo/database.worker.ts";
import type { Database } from "../route/geo/locate.ts";

/**
 * How long requests wait for another request to load the address database. The runtime ends that request if its client
 * leaves.
 */
const DATABASE_READ_MILLIS = 1_000;

let reader: Database | undefined;
let readingUntil = 0;

/** Loads the address database. Only one request does so at a time, or each concurrent request would hold a copy. */
export async function addressReader(env: Environment): Promise<Database> {
  while (reader === undefined && performance.now() < readingUntil) await scheduler.wait(5);
  if (reader === undefined) {
    readingUntil = performance.now() + DATABASE_READ_MILLIS;
    const response = await env.GEO?.fetch("http://disk/addresses.mmdb");
    if (!response?.ok) throw new Error("the local launcher provided no address database");
    reader = openDatabase(await response.arrayBuffer());
  }
  return reader;
}

/** Returns the IP geolocation database, or an empty stand-in if `headers` name no public address. */
export const databaseFor = async (headers: Headers, env: Environment): Promise<Database> =>
  namesPublicAddress(headers) ? addressReader(env) : () => undefined;

/** Whether the headers give a public IP address for the client. */
function namesPublicAddress(headers: Headers): boolean {
  const addresses = [headers.get("meridian-from"), parseClientAssertion(headers.get(CLIENT_HEADER) ?? "")?.address];
  return addresses.some((address) => address && parseIpAddress(address.trim())?.lookup !== undefined);
}
