// Generates a site's visitors: browsers with their real fields and analytics cookies, and bare clients. Each has an
// address of its own, by which the checks recognize its requests at the origin.

import type { Chance } from "../../sim/chance.ts";
import { type Fields, joined } from "../messages.ts";
import type { Trait } from "./input.ts";
import type { Site } from "./site.ts";

export interface Visitor {
  readonly number: number;
  readonly address: string;
  readonly country: string;
  readonly client: Client;
  readonly trait: Trait;
  /** The spelling that it uses. */
  readonly target: string;
  /** All that it sends with every request. */
  readonly fields: Fields;
}

const CLIENTS = ["returning browser", "returning browser", "returning browser", "new browser", "curl", "bare"] as const;
type Client = (typeof CLIENTS)[number];

/** The first two are in the shield's region. */
const COUNTRIES = ["DE", "FR", "JP", "JP"];

/** Four to seven visitors. */
export function visitorsOf(site: Site, chance: Chance): Visitor[] {
  return Array.from({ length: chance.between(4, 7) }, (_, index) => {
    const number = index + 1;
    const client = chance.pick(CLIENTS);
    const trait = chance.pick(site.input.traits)(number);
    const idle: Fields = site.hasIdleCookies && chance.is(0.6) ? { cookie: `seen_banner=${number}` } : {};
    const guest: Fields =
      site.extra === "guest-cookie" && client === "returning browser" ? { cookie: `visit=${number}` } : {};
    return {
      number,
      address: `127.0.0.${10 + number}`,
      country: chance.pick(COUNTRIES),
      client,
      trait,
      target: chance.pick(site.targets),
      fields: joined(fieldsOf(client, site, number), idle, guest, trait.fields),
    };
  });
}

function fieldsOf(client: Client, { resource }: Site, visitor: number): Fields {
  switch (client) {
    case "returning browser":
      return resource.browserFields(visitor);
    case "new browser":
      return resource.browserFields();
    case "curl":
      return { "user-agent": "curl/8.14.1", accept: "*/*" };
    case "bare":
      return {};
  }
}
