// Gossip: how a purge reaches all regions without a master. Each region has a *hub*, a Durable Object that keeps a log
// of *events*: purges, and others such as new configurations. Two mechanisms spread them. This file has their targets
// and delays, and ../peers/peers.ts runs both:
//
// 1. Push. The hub that accepts an event sends it on at once, to the hubs that `chooseTargets` picks.
//    - With up to 17 regions, it sends the event to all. That is a plain broadcast, and the fastest way. Cloudflare
//      offers 11 regions for Durable Objects, so **every deployment broadcasts**.
//    - With 18 or more, it sends the event to four random hubs, and each forwards it likewise (rumour mongering). Even
//      with one target a round, n hubs need only about log2 n + ln n rounds (Pittel 1987). Only tests have that many.
// 2. Anti-entropy, here called *repair*, makes up for lost pushes. Hubs compare how many of each hub's events they have
//    (version vectors), and send what is missing (exchange.ts). While a hub is behind (peer-vectors.ts),
//    ../peers/repair-alarm.ts schedules repairs with exponential backoff, up to a minute apart (`repairDelay`).
//
// Each hub then passes a purge to its region's cache servers (../receipts/lease-holders.ts). The purge's *receipt* says
// "complete" once no region can serve the old response (../receipts/receipts.ts).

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
