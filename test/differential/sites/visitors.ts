// Generates a site's visitors: browsers with their real headers and analytics cookies, and bare clients. Each has an
// address of its own, by which the checks recognize its requests at the origin.

import type { Chance } from "../../sim/chance.ts";
import { type HeaderRecord, joined } from "../messages.ts";
import type { Trait } from "./input.ts";
import { GUEST_COOKIE } from "./respond.ts";
import { hasGuestCookie, type Site } from "./site.ts";

export interface Visitor {
  readonly number: number;
  readonly address: string;
  readonly country: string;
  readonly client: Client;
  readonly trait: Trait;
  /** Its cookies that change nothing and that no list knows, as `name=value`. No other visitor has these values. */
  readonly idleCookies: readonly string[];
  /** The spelling that it uses. */
  readonly target: string;
  /** All that it sends with every request. */
  readonly headers: HeaderRecord;
}

const CLIENTS = ["returning browser", "returning browser", "returning browser", "new browser", "curl", "bare"] as const;
type Client = (typeof CLIENTS)[number];

/** The first two are in the shield's region. */
const COUNTRIES = ["DE", "FR", "JP", "JP"];

/** The one of Meridian's two regions that serves a visitor. */
export const regionOf = ({ country }: Visitor): string => (country === "JP" ? "apac" : "weur");

/** Chromium's list, Safari's, that of a browser without TLS, and one that prefers the newest encoding. */
const ACCEPTED_ENCODINGS = ["gzip, deflate, br, zstd", "gzip, deflate, br", "gzip, deflate", "zstd, br, gzip"];

/** So many visitors of each site are returning browsers that use the first spelling and the first trait. */
const REGULAR_GUESTS = 2;

/** Five to eight visitors. The regular guests are among them, so that a site with members must produce hits too. */
export function visitorsOf(site: Site, chance: Chance): Visitor[] {
  return Array.from({ length: chance.between(5, 8) }, (_, index) => {
    const number = index + 1;
    const choose = <T>(list: readonly T[]): T => chance.pick(number <= REGULAR_GUESTS ? list.slice(0, 1) : list);
    const client = choose(CLIENTS);
    const trait = choose(site.input.traits)(number);
    const names = [
      ...(chance.is(0.7) ? site.idleCookies.filter(() => chance.is(0.8)) : []),
      ...(hasGuestCookie(site) && client === "returning browser" ? [GUEST_COOKIE] : []),
    ];
    const idleCookies = names.map((name) => `${name}=${number}`);
    const encodings: HeaderRecord = client.endsWith("browser")
      ? { "accept-encoding": chance.pick(ACCEPTED_ENCODINGS) }
      : {};
    return {
      number,
      address: `127.0.0.${10 + number}`,
      country: chance.pick(COUNTRIES),
      client,
      trait,
      idleCookies,
      target: choose(site.targets),
      headers: joined(
        headersOf(client, site, number),
        encodings,
        ...idleCookies.map((cookie) => ({ cookie })),
        trait.headers,
      ),
    };
  });
}

function headersOf(client: Client, { resource }: Site, visitor: number): HeaderRecord {
  switch (client) {
    case "returning browser":
      return resource.browserHeaders(visitor);
    case "new browser":
      return resource.browserHeaders();
    case "curl":
      return { "user-agent": "curl/8.14.1", accept: "*/*" };
    case "bare":
      return {};
  }
}
