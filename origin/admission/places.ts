// Who gets the places under an origin's ceiling. A request holds one from its admission until its header arrives.
// Visitors do not count the places of crawlers, so a crawler delays only crawlers. And no part of a site stops the
// others: each kind of request always has one place, and a folder without any may exceed the ceiling by one.
// Light hosts (host-loads.ts) have further places, which grow with their own answers. So a slow host delays only itself.

import type { Host } from "../host-table.ts";
import type { OriginRequest } from "../ports.ts";
import { type Answer, Answers } from "./answers.ts";
import type { Share } from "./gate.ts";
import { FEW } from "./own-time.ts";
import type { Slots } from "./slots.ts";

/** The least number of places for visitors while crawlers cause the ceiling: room for a few who come at once. */
const BESIDE_CRAWLERS = 8;
/**
 * Light hosts have `least` places, and `growth` times as many more as they use. One of them may take the part `ofOne`.
 * An answer makes less room the nearer it comes to `lateMillis`, because the origin may then have a queue for all.
 */
const LIGHT_PLACES = { least: 4, growth: 4, lateMillis: 5_000, ofOne: 3 / 4 } as const;

type Kind = NonNullable<OriginRequest<never>["wants"]>;

const counted = (name: string): Share => ({
  name: `places of ${name}`,
  most: Number.POSITIVE_INFINITY,
  mostWaiting: Number.POSITIVE_INFINITY,
});
const [ALL, CRAWLERS, LIGHT] = [counted("all"), counted("crawl"), counted("light hosts")];

export class Places {
  #ceiling = Number.POSITIVE_INFINITY;
  #forVisitors = 0;
  #forLight: number = LIGHT_PLACES.least;
  readonly #lightAnswers = new Answers();
  readonly #slots: Slots;

  constructor(slots: Slots) {
    this.#slots = slots;
  }

  get ceiling(): number {
    return this.#ceiling;
  }

  heldBy(kind: Kind): number {
    return this.#slots.held(counted(kind));
  }

  /** While only crawlers have a queue, visitors may have as many places as they do, and a trial takes none of those. */
  limit(ceiling: number, { isInTrial }: { readonly isInTrial: boolean }): void {
    const slots = this.#slots;
    const isCrawled = slots.queued(CRAWLERS) > 0 && slots.queued(ALL) - slots.queued(CRAWLERS) <= FEW;
    const before = { ceiling: this.#ceiling, forVisitors: this.#forVisitors };
    this.#ceiling = ceiling;
    if (!isCrawled) this.#forVisitors = 0;
    else if (!isInTrial) this.#forVisitors = Math.max(BESIDE_CRAWLERS, ceiling, slots.held(CRAWLERS));
    if (ceiling > before.ceiling || this.#forVisitors > before.forVisitors) slots.recheck();
  }

  /** Learns from the answer to a light host. */
  addLightAnswer(answer: Answer): void {
    const { least, growth, lateMillis } = LIGHT_PLACES;
    this.#lightAnswers.add(answer);
    const stayOf = (took: number): number => Math.max(0, Math.min(growth * took, lateMillis - took));
    this.#forLight = least + this.#lightAnswers.loadAt(answer.at, stayOf);
  }

  /** The same as `sharesOf`, for a light host. */
  lightSharesOf(kind: Kind, path: string, host: Host): Share[] {
    const [{ hasRoom: hasUsualRoom, ...ofFolder }, ...others] = this.#underCeiling(kind, path);
    const ofHost = counted(`host ${host}`);
    const held = (share: Share): number => this.#slots.held(share);
    const hasRoom = (): boolean =>
      hasUsualRoom() || (held(LIGHT) < this.#forLight && held(ofHost) < LIGHT_PLACES.ofOne * this.#forLight);
    // The gate takes shares of one name to have one condition.
    return [{ ...ofFolder, name: `${ofFolder.name} at ${host}`, hasRoom }, ofFolder, ofHost, LIGHT, ...others];
  }

  /** The shares that make up a request's place. Light hosts never take all places, so the busiest does not starve. */
  sharesOf(kind: Kind, path: string): Share[] {
    const [first, ...others] = this.#underCeiling(kind, path);
    const hasRoom = (): boolean => first.hasRoom() || this.#slots.held(ALL) === this.#slots.held(LIGHT);
    return [{ ...first, hasRoom }, ...others];
  }

  /** The queries of a page such as /search count as a folder. */
  #underCeiling(kind: Kind, path: string): [Required<Share>, ...Share[]] {
    const [ofKind, ofFolder] = [counted(kind), counted(`${kind} in ${/^\/[^/?]*[/?]/.exec(path) ?? "/"}`)];
    const held = (share: Share): number => this.#slots.held(share);
    const hasRoom = (): boolean => {
      if (held(ALL) < this.#ceiling || held(ofKind) === 0) return true;
      if (kind === "crawl") return false;
      const most = Math.max(this.#ceiling, this.#forVisitors) + (held(ofFolder) === 0 ? 1 : 0);
      return held(ALL) - held(CRAWLERS) < most;
    };
    return [{ ...ofFolder, hasRoom }, ofKind, ALL];
  }
}
