// Three customers whom an origin tells apart. They differ in everything: API key, tenant, address, country and device.
// The origin selects its response by one of these. Some are the client's own headers, and Meridian sets the others.

import type { ConfigInput } from "../../config/schema/schema.ts";

/** The first two use the same region. */
export const CUSTOMERS = [
  { name: "ada", address: "192.0.2.1", country: "FR", agent: "Mozilla/5.0 (iPhone) Mobile" },
  { name: "ben", address: "192.0.2.2", country: "DE", agent: "Mozilla/5.0 (iPad)" },
  { name: "cy", address: "192.0.2.3", country: "US", agent: "Mozilla/5.0 (X11; Linux x86_64)" },
] as const;

/** The headers by which an origin may select. */
export const OF_CLIENTS = ["x-api-key", "x-tenant"] as const;
export const OF_MERIDIAN = ["meridian-country", "x-forwarded-for", "x-country", "x-device", "x-address"] as const;

/** How the origin tells customers apart. */
export interface Selector {
  readonly field: (typeof OF_CLIENTS | typeof OF_MERIDIAN)[number];
  /** Whether its responses name the header in `Vary`. Only a credential, or the address in an error, may do without. */
  readonly isDeclared: boolean;
}

/** What the route needs, so that the origin gets the header. */
export function routeFor(selector: Selector | undefined): Pick<NonNullable<ConfigInput["routes"]>[number], "actions"> {
  const client = (["country", "device", "address"] as const).find((property) => selector?.field === `x-${property}`);
  return client === undefined ? {} : { actions: { request: { set: { [`X-${client}`]: { client } } } } };
}

/** The headers that a customer sends besides a visitor's usual ones. */
export function headersOf(customer: number, { field: header }: Selector): readonly (readonly [string, string])[] {
  const { name, agent } = CUSTOMERS[customer] ?? CUSTOMERS[0];
  const own = OF_CLIENTS.filter((one) => one === header).map((one) => [one, name] as const);
  return header === "x-device" ? [["user-agent", agent]] : own;
}

/** Where a customer is. Tenants come through one gateway, so only their header tells them apart. */
export const placeOf = (customer: number, { field: header }: Selector): { address: string; country: string } =>
  CUSTOMERS[header === "x-tenant" ? 0 : customer] ?? CUSTOMERS[0];

/** Whether the value of the selecting header is that of the first customer, who is over its quota. */
export const isOverQuota = (value: string): boolean => ["mobile", ...Object.values(CUSTOMERS[0])].includes(value);
