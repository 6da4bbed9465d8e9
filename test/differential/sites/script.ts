// Generates what happens at a site: three rounds in which every visitor sends one request, in turn or as a crowd, in
// any order. The script is fixed before a run, so all caches get the same requests.
// A site that expires begins with a lifetime of one second, and has a long one after a pause. Hits are demanded only
// after the pause, so the machine's speed changes no result.

import { type Chance, Chances } from "../../sim/chance.ts";
import type { HeaderRecord, Request, Response } from "../messages.ts";
import { memoryAt, respond } from "./respond.ts";
import type { Site } from "./site.ts";
import { type Visitor, visitorsOf } from "./visitors.ts";

export interface Visit {
  readonly visitor: Visitor;
  readonly request: Request;
  /** The response without a cache, if it depends on earlier visits. */
  readonly right?: Response;
  /** The header in which the visitor adds the tag of its last response. */
  readonly sendsTagIn?: "if-match";
}

/** The visits of a step begin at once. A step begins when the one before has ended. */
export type Step =
  | { readonly kind: "visits"; readonly visits: readonly Visit[] }
  | { readonly kind: "publish" }
  | { readonly kind: "expire" }
  | { readonly kind: "purge"; readonly scope: "host" | "urls" };

const ROUNDS = 3;

/** The same site always gets the same script. */
export function scriptOf(site: Site): Step[] {
  const chance = new Chances(site.seed).of("script");
  const visitors = visitorsOf(site, chance);
  const steps: Step[] = [];
  const entered = new Set<Visitor>();
  const add = (group: readonly Visitor[]): void => {
    const logins = group.filter((visitor) => !entered.has(visitor)).flatMap(loginOf);
    for (const visitor of group) entered.add(visitor);
    if (logins.length > 0) steps.push({ kind: "visits", visits: logins });
    steps.push({ kind: "visits", visits: group.map((visitor) => visitOf(site, visitor, steps.length, chance)) });
  };
  if (site.story === "published") {
    add([chance.pick(visitors)]);
    steps.push({ kind: "publish" });
  }
  const interruptedAfter = chance.between(1, ROUNDS - 1);
  for (let round = 1; round <= ROUNDS; round++) {
    const order = shuffled(visitors, chance);
    for (const group of chance.is(0.5) ? [order] : order.map((visitor) => [visitor])) add(group);
    if (round !== interruptedAfter) continue;
    if (site.story === "purged") steps.push({ kind: "purge", scope: chance.pick(["host", "urls"]) });
    if (site.story === "expired") steps.push({ kind: "expire" });
  }
  return steps;
}

/** A copy of the list in a random order. */
export const shuffled = <T>(list: readonly T[], chance: Chance): T[] =>
  list
    .map((item) => ({ item, rank: chance.number() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);

/** The request that logs a visitor in, if it has one. It has no cookies yet. */
function loginOf(visitor: Visitor): Visit[] {
  const { trait, address, country } = visitor;
  if (trait.login === undefined) return [];
  const { cookie: _, ...headers } = visitor.headers;
  return [{ visitor, request: { ...trait.login, headers, address, country } }];
}

function visitOf(site: Site, visitor: Visitor, step: number, chance: Chance): Visit {
  const { number, address, country, headers } = visitor;
  const parameters = [
    ...(site.story === "one-time" ? [`ticket=${step}-${number}`] : []),
    ...(site.route === "campaigns" && chance.is(0.6) ? [`utm_source=mail${number}`] : []),
  ];
  const target = parameters.reduce((url, added) => `${url}${url.includes("?") ? "&" : "?"}${added}`, visitor.target);
  const plain = { method: "GET", target, headers, address, country };
  return { visitor, request: chance.is(0.85) ? plain : chance.pick(variationsOf(site, plain)) };
}

/** A HEAD, a range, and revalidations of the first edition: of the visitor's own version, and of the anonymous one. */
function variationsOf(site: Site, plain: Request): Request[] {
  const adding = (headers: HeaderRecord): Request => ({ ...plain, headers: { ...plain.headers, ...headers } });
  const revalidating = (earlier: Request): Request => {
    const { etag, "last-modified": date } = respond(site, earlier, memoryAt(0, 0)).headers;
    return adding({ ...(etag && { "if-none-match": etag }), ...(date && { "if-modified-since": date }) });
  };
  return [
    { ...plain, method: "HEAD" },
    adding({ range: "bytes=3-19", "accept-encoding": "identity" }),
    revalidating(plain),
    revalidating({ method: "GET", target: plain.target, headers: {} }),
  ];
}
