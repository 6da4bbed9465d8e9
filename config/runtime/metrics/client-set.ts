// A set of clients in one number, which shows whether a URL's requests came from one client or from several. A client
// sets one of 16 bits for its address, and one of 14 for its User-Agent. That is far too coarse to identify anybody.
// Sets are joined with `|`. Two addresses may look like one, but one never looks like two.

import { clientNetwork } from "../geo/ip-network.ts";
import { hash32 } from "../hash.ts";

const ADDRESS_BITS = 16;
const AGENT_BITS = 14;

/**
 * A rough set of visitors: each sets one bit for its hashed IP address, and one for its hashed User-Agent. Nodes
 * exchange and store sets, so the bits must keep their meaning.
 */
export type ClientSet = number;

/** A `ClientSet` with just this client. */
export const clientSetOf = (address = "", agent = ""): ClientSet =>
  (1 << (hash32(clientNetwork(address)) % ADDRESS_BITS)) | (1 << (ADDRESS_BITS + (hash32(agent) % AGENT_BITS)));

/**
 * Reduces a set of clients to their IP addresses. User-Agents are dropped, because a robot may send a new one with each
 * request.
 */
export const addressesIn = (clients: ClientSet): ClientSet => clients % 2 ** ADDRESS_BITS;

export const hasOneAddress = (clients: ClientSet): boolean => Number.isInteger(Math.log2(addressesIn(clients)));
