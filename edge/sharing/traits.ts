// What sets a visitor apart from a shared fill, and may change the origin's response without selecting a variant: a
// cookie, a credential, a browser, another site's Origin. Such a *trait* has to be *cleared* before its visitor gets a shared
// response: the origin must have given the same to a whole request that had it (comparisons.ts). A clearance names the
// traits that are cleared for one URL. Shards and edges judge visitors by it alike.

import { shortHash } from "../../config/runtime/hash.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Clearance, ResponseOutline } from "../tier/wire.ts";
import type { Trait, VisitorFacts } from "./visitor.ts";

/** How long a trait's name stays cleared after the last `sample`. */
export const SAMPLED_MILLIS = 10_000;
/** How long an edge relies on the clearance that came with a copy. */
const CLEARANCE_MILLIS = 300_000;

/** Buckets send CORS fields and `Vary: Origin` only if the request has an Origin. */
export const CROSS_ORIGIN: Trait = { name: "origin", value: "", proof: "value" };

type Shared = Pick<ResponseOutline, "status" | "allowsOrigins" | "vary">;

/** The traits for which a visitor may need another response than `shared`. `isFile`: that is a static file for it. */
export function traitsInDoubt(visitor: VisitorFacts, shared: Shared, isFile: boolean): readonly Trait[] {
  if (visitor.unkeyed === "nothing") return [];
  const isSuccess = shared.status < 300;
  // A page has dozens of scripts and images, and a stream has thousands of segments.
  const isAsset = isFile && visitor.wants === "asset";
  const traits = isAsset ? [] : visitor.traits.filter(({ proof }) => proof !== "none");
  const doubted = traits.map((trait): Trait => {
    if (isFile && (trait.proof === "value" || trait.proof === "login")) return { ...trait, proof: "sample" };
    // Most users may be sent away from what one of them owns.
    return trait.proof === "sample" && !isSuccess ? { ...trait, proof: "login" } : trait;
  });
  if (visitor.isCrossOrigin && !shared.allowsOrigins && !shared.vary.includes("origin")) doubted.push(CROSS_ORIGIN);
  // Many servers send this `Vary` with every response, and a variant for each browser would leave few hits.
  if (visitor.agent !== undefined && shared.vary.includes("user-agent")) {
    const name = visitor.agent.includes("Mobi") ? "user-agent (mobile)" : "user-agent";
    doubted.push({ name, value: visitor.agent, proof: isAsset ? "name" : isSuccess ? "sample" : "value" });
  }
  // An origin that has refused a robot and a fill may still answer a browser.
  if (shared.status === 401 || shared.status === 403) {
    doubted.push({ name: "fields", value: visitor.withheld.toSorted().join(), proof: "value" });
  }
  return doubted;
}

/** How a clearance lists all values of a trait's name. It has only hashes, because it reaches the data centre's store. */
export const nameToken = (name: string): string => shortHash(name);

/** How a clearance lists one value. */
export const valueToken = ({ name, value }: Trait): string => shortHash(`${name}\n${value}`);

export const isCookie = ({ name }: Pick<Trait, "name">): boolean => name.endsWith("=");

/** Whether a clearance covers a trait at `now`. */
export function isCleared(trait: Trait, clearance: Clearance | undefined, now: EpochMillis): boolean {
  if (clearance === undefined || Math.abs(now - clearance.at) >= CLEARANCE_MILLIS) return false;
  const { tokens, sampledAt } = clearance;
  const isSampled = trait.proof === "sample" && now - sampledAt < SAMPLED_MILLIS;
  const mayGoByName = trait.proof === "name" || isSampled;
  return (mayGoByName && tokens.includes(nameToken(trait.name))) || tokens.includes(valueToken(trait));
}

/** Whether an earlier clearance is still as good as the present one for visitors with cookies. */
export const isAsCleared = (earlier: Clearance | undefined, present: Clearance | undefined): boolean =>
  earlier?.tokens === present?.tokens && (present?.at ?? 0) - (earlier?.at ?? 0) < CLEARANCE_MILLIS / 2;
