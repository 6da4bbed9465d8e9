// Chooses the hubs that are sent a new event at once, and the delay before a retry. With few hubs, all are notified,
// which is fastest. With many, a random few are, and each forwards the event likewise: all have it after about log2 n +
// ln n rounds (Pittel 1987). Comparing vectors finds the hubs that were missed. With many hubs, messages also list the
// hubs known to have the events. Otherwise each would have to hear from every other before it could be idle. No
// deployment has that many regions.

import { type Millis, millis } from "../../../config/runtime/units.ts";

/** Up to this many other hubs are all sent an event directly. With more, a random few get it and forward it. */
export const GOSSIP_DIRECT = 16;
/**
 * How many random hubs are sent an event when there are too many to notify all. Two would suffice, but four lose less
 * time to lost messages.
 */
export const GOSSIP_FAN_OUT = 4;
/**
 * The delay between a new event and the first repair, which resends it to hubs that lack it. By then the accepting hub
 * has notified all, if it is alive.
 */
export const GOSSIP_REPAIR_FIRST_MILLIS = 2_000;
/** The longest time between repairs while a hub lacks events: a region that returns is updated by then. */
export const GOSSIP_REPAIR_MAX_MILLIS = 60_000;

/** Whether all hubs are notified directly; otherwise they forward new events. `others` counts hubs besides this one. */
export const areFew = (others: number): boolean => others <= GOSSIP_DIRECT;

/** The hubs to notify at once. `random` returns numbers from 0 up to 1. */
export function chooseTargets<Peer>(others: readonly Peer[], random: () => number): readonly Peer[] {
  return areFew(others.length) ? others : sample(others, GOSSIP_FAN_OUT, random);
}

/** Picks `count` distinct peers uniformly at random. */
export function sample<Peer>(peers: readonly Peer[], count: number, random: () => number): readonly Peer[] {
  const rest = [...peers];
  const chosen: Peer[] = [];
  while (chosen.length < count && rest.length > 0) chosen.push(...rest.splice(Math.floor(random() * rest.length), 1));
  return chosen;
}

/**
 * The delay before events are resent to hubs that lack them. It doubles with each failed attempt, and jitter removes up
 * to half.
 */
export function repairDelay(attempts: number, random: number): Millis {
  const full = Math.min(GOSSIP_REPAIR_MAX_MILLIS, GOSSIP_REPAIR_FIRST_MILLIS * 2 ** Math.min(attempts, 30));
  return millis(Math.round(full * (1 - random / 2)));
}
