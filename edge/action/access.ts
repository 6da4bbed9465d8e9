// Which clients are admitted, by country and address. `deny` takes precedence. If there is an `allow`, a client must be
// on one of its lists. A client without an address is on no list of addresses. A client without a country has the code
// "XX", as on the platform. This is coarse: addresses are shared, and countries are guesses.

import { type NetworkSet, networkSet } from "../../config/runtime/geo/ip-network.ts";
import type { Actions } from "../../config/schema/action-schema.ts";

interface Clients {
  readonly countries: ReadonlySet<string>;
  readonly networks: NetworkSet | undefined;
}

export interface AccessRules {
  readonly allow: Clients | undefined;
  readonly deny: Clients | undefined;
}

export type Access =
  | { readonly kind: "allowed" }
  | {
      readonly kind: "denied";
      readonly code: "country-denied" | "address-denied" | "not-allowed";
      readonly detail: string;
    };

export const accessRules = ({ allow, deny }: NonNullable<Actions["access"]>): AccessRules => ({
  allow: allow && clientsOf(allow),
  deny: deny && clientsOf(deny),
});

type AccessRule = NonNullable<NonNullable<Actions["access"]>["deny"]>;

const clientsOf = ({ countries = [], addresses }: AccessRule): Clients => ({
  countries: new Set(countries),
  networks: addresses && networkSet(addresses),
});

/** Whether a client is admitted; `address` is normalized. */
export function accessOf(
  { allow, deny }: AccessRules,
  client: { readonly country?: string | undefined; readonly address?: string | undefined },
): Access {
  const country = client.country ?? "XX";
  const isIn = (networks: NetworkSet | undefined): boolean =>
    client.address !== undefined && networks?.has(client.address) === true;
  if (deny?.countries.has(country)) return denied("country-denied", "Clients from this country are not served here.");
  if (deny !== undefined && isIn(deny.networks)) {
    return denied("address-denied", "Clients of this network are not served here.");
  }
  if (allow === undefined || allow.countries.has(country) || isIn(allow.networks)) return { kind: "allowed" };
  return denied("not-allowed", "Only certain countries or networks are served here.");
}

const denied = (code: (Access & { kind: "denied" })["code"], detail: string): Access => ({
  kind: "denied",
  code,
  detail,
});
