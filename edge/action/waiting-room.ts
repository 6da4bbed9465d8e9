// Lets visitors enter a route at a rate that its origin bears. A new visitor gets a turn: the moment from which it may
// enter, signed and in a cookie. Until then, the edge serves a waiting page itself, so waiting visitors cost nothing
// else. From then on, the cookie is a pass, which is renewed while the visitor is active. Turns are in the order of
// arrival; one that is missed is lost.

import { shortHash } from "../../config/runtime/hash.ts";
import { formatPlural } from "../../config/runtime/text/wording.ts";
import {
  addMillis,
  between,
  type EpochMillis,
  epochMillis,
  millis,
  type Seconds,
  seconds,
} from "../../config/runtime/units.ts";
import type { Actions } from "../../config/schema/action-schema.ts";
import type { Route } from "../../config/schema/schema.ts";
import type { HeaderLine, HeadersList } from "../http/headers-list.ts";
import { takeCookie } from "../http/take-cookie.ts";
import type { TurnGiven } from "./turns.ts";

/** How often a waiting visitor's page reloads. */
const WAITING_PAGE_SECONDS = 20;
/**
 * A client may take `CLIENT_TURNS` places in the queue per minute and isolate, or `CLIENT_TURNS_SHARE` of the room's
 * rate if that is more. A whole office may have one address.
 */
const CLIENT_TURNS = 10;
const CLIENT_TURNS_SHARE = 0.25;

export type RoomRule = NonNullable<Actions["waitingRoom"]>;

/** The route (or the site) that has a waiting room, reduced to the fields that select the room's shard. */
export type RoomOwner = Pick<Route, "name" | "origin" | "residency">;

export interface RoomPorts {
  /** Signs a text as this deployment. */
  readonly sign: (text: string) => Promise<string>;
  /** Whether this deployment has signed a text. */
  readonly isSigned: (text: string, signature: string) => Promise<boolean>;
  /** Reserves the time at which a new visitor may enter, which may be now. Undefined if no time could be obtained. */
  readonly turn: () => Promise<TurnGiven | undefined>;
}

/**
 * The rate limit on one client's new places in the queue. A client without cookies takes one with each request, and
 * everybody else would wait behind places that nobody uses.
 */
export const turnRate = ({ visitorsPerMinute }: RoomRule) => ({
  requests: Math.max(CLIENT_TURNS, Math.ceil(visitorsPerMinute * CLIENT_TURNS_SHARE)),
  perSeconds: 60,
});

export interface Visitor {
  readonly route: string;
  readonly headers: HeadersList;
  readonly isSecure: boolean;
  readonly now: EpochMillis;
}

/** Whether a visitor may enter or must wait. `said` holds headers to add to the response. */
export type RoomDecision =
  /** `headers` are the request's, without the waiting room's cookie. */
  | { readonly kind: "open"; readonly headers: HeadersList; readonly said: readonly HeaderLine[] }
  | { readonly kind: "wait"; readonly wait: Seconds; readonly said: readonly HeaderLine[] };

/**
 * The content of a waiting room's cookie. With a `turn`, the visitor may enter from `at`; with a `pass`, it may stay
 * until `at`.
 */
interface Ticket {
  readonly kind: "turn" | "pass";
  readonly at: EpochMillis;
}

const FORM = /^(turn|pass)\.(\d{1,15})\.([\w-]{1,64})$/;
const textOf = (route: string, { kind, at }: Ticket): string => `meridian-waiting-room-v1\n${route}\n${kind}\n${at}`;
/** The name of a waiting room's cookie. It depends on the route, because a host may have several rooms. */
const cookieName = (route: string): string => `meridian-visitor-${shortHash(route)}`;

export async function enterRoom(rule: RoomRule, visitor: Visitor, ports: RoomPorts): Promise<RoomDecision> {
  const { route, now } = visitor;
  const stay = millis(60_000 * rule.minutes);
  const { value, headers } = takeCookie(visitor.headers, cookieName(route));
  const shown = await ticketOf(route, value, ports);
  // An admitted visitor's cookie must stay valid for `stay` after each request. The extra tenth spares most responses a
  // new cookie, which would make them `no-store`.
  const passFor = millis(stay + stay / 10);
  const open = async (): Promise<RoomDecision> => {
    const pass = { kind: "pass", at: addMillis(now, passFor) } as const;
    return { kind: "open", headers, said: await saidOf(pass, passFor, visitor, ports) };
  };
  if (shown?.kind === "pass" && shown.at > now)
    return between(now, shown.at) > stay ? { kind: "open", headers, said: [] } : open();
  // An unused turn expires after `stay`, so that turns cannot be hoarded.
  const existingTurn = shown?.kind === "turn" && between(shown.at, now) < stay ? { turn: shown.at } : undefined;
  const given: TurnGiven | undefined = existingTurn ?? (await ports.turn());
  // mutant: room-opens-without-turns, with if (given === undefined) return open();
  if (given === undefined) return { kind: "wait", wait: seconds(WAITING_PAGE_SECONDS), said: [] };
  // Round up: the cookie holds whole milliseconds, and a turn may have a fraction.
  const turn = epochMillis(Math.ceil(given.turn));
  if (turn <= now) return open();
  const wait = between(now, turn);
  const isNew = existingTurn === undefined && given.isFull !== true;
  const said = isNew ? await saidOf({ kind: "turn", at: turn }, millis(wait + stay), visitor, ports) : [];
  return { kind: "wait", wait: seconds(Math.ceil(wait / 1000)), said };
}

async function ticketOf(route: string, value: string | undefined, ports: RoomPorts): Promise<Ticket | undefined> {
  const [, kind, at, signature = ""] = FORM.exec(value ?? "") ?? [];
  if (kind === undefined) return undefined;
  const ticket = { kind: kind as Ticket["kind"], at: epochMillis(Number(at)) };
  return (await ports.isSigned(textOf(route, ticket), signature)) ? ticket : undefined;
}

/**
 * The response headers that set the waiting room's cookie and forbid caching. They use `no-store`, because they replace
 * the origin's `Cache-Control`, which may be that strict.
 */
async function saidOf(
  ticket: Ticket,
  lasts: number,
  { route, isSecure }: Visitor,
  { sign }: RoomPorts,
): Promise<HeaderLine[]> {
  const value = `${ticket.kind}.${ticket.at}.${await sign(textOf(route, ticket))}`;
  const rest = `Path=/; Max-Age=${Math.ceil(lasts / 1000)}; HttpOnly; SameSite=Lax${isSecure ? "; Secure" : ""}`;
  return [
    ["set-cookie", `${cookieName(route)}=${value}; ${rest}`],
    ["cache-control", "no-store"],
  ];
}

const PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Please wait</title>
<style>
  body { display: grid; place-content: center; min-height: 90vh; margin: 1rem; font: 1.1rem/1.5 system-ui; text-align: center }
</style>
<h1>Many people are here right now</h1>
<p>You can enter in about {{wait}}. This page opens the site by itself.</p>
`;

/**
 * The page for a visitor who waits: the route's own, or a plain one. `{{wait}}` becomes "40 seconds" or "12 minutes".
 */
export function waitingPage({ page = PAGE }: RoomRule, wait: Seconds): string {
  const text = wait < 90 ? formatPlural(wait, "second") : formatPlural(Math.ceil(wait / 60), "minute");
  return page.replaceAll("{{wait}}", text);
}

/**
 * The `Retry-After` and `Refresh` headers of a waiting page. The page reloads at least every `WAITING_PAGE_SECONDS`, to
 * show the current wait.
 */
export const retryHeaders = (wait: Seconds): HeaderLine[] => [
  ["retry-after", `${wait}`],
  ["refresh", `${Math.min(wait, WAITING_PAGE_SECONDS)}`],
];
