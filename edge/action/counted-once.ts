// Counts a request only once towards rate limits and waiting rooms. The edge handles a request again if the
// configuration changes meanwhile, and the new version's actions then run too. The request keeps its rate-limit token
// and its turn in a waiting room. An empty bucket gives no token, so the new version tries that bucket again.

import type { BeforePorts } from "./before.ts";
import type { RateDecision } from "./rate-limit.ts";
import type { TurnGiven } from "./turns.ts";

/**
 * Wraps one request's ports, so that each rate limit and waiting room counts the request once, even if its actions run
 * again.
 */
export function countedOnce(ports: BeforePorts): BeforePorts {
  const taken = new Map<string, RateDecision>();
  const rates = new Map<string, Promise<boolean>>();
  const turns = new Map<string, Promise<TurnGiven | undefined>>();
  return {
    ...ports,
    rates: {
      peek: (...client) => ports.rates.peek(...client),
      take(route, rate, address, now) {
        const decision = taken.get(route) ?? ports.rates.take(route, rate, address, now);
        if (decision.kind === "taken") taken.set(route, decision);
        return decision;
      },
    },
    isWithinRate: (binding, key) =>
      rates.getOrInsertComputed(`${binding} ${key}`, () => ports.isWithinRate(binding, key)),
    room(route, rule) {
      const room = ports.room(route, rule);
      return { ...room, turn: () => turns.getOrInsertComputed(route.name, () => room.turn()) };
    },
  };
}
