// The API tokens that were created at run time, from logged events. A token exists from its event on, until a
// revocation names that event's dot. So a revocation wins over everything that another hub logs at the same moment, in
// any order, and a new token of the same name is another token.

import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import type { MembershipEvent, RevokeEvent, TokenEvent, TokenGrant } from "../purge/event.ts";
import { covers, formatDot, type Vector } from "../purge/vector.ts";

/** A token that has neither expired nor been revoked. Its `validFrom` may still lie ahead. */
export interface ActiveToken extends TokenGrant, Pick<TokenEvent, "creators"> {
  /** The dot of the event that created the token, as text. */
  readonly id: string;
  readonly createdAt: EpochMillis;
  readonly createdBy: string;
  /** Whether a rotation has replaced this token, so that it expires when the grace period ends. */
  readonly replaced: boolean;
}

/** The tokens that are neither expired nor revoked at `now`, in alphabetical order of their names. */
export function activeTokens(events: readonly MembershipEvent[], now: EpochMillis): readonly ActiveToken[] {
  const revoked = revocations(events);
  return tokensWhere(events, (event) => !isOver(event, revoked, now));
}

/** The revoked tokens of this name that would be valid otherwise. */
export function revokedTokens(
  events: readonly MembershipEvent[],
  name: string,
  now: EpochMillis,
): readonly ActiveToken[] {
  const revoked = revocations(events);
  return tokensWhere(events, (event) => event.name === name && event.expiresAt > now && isOver(event, revoked, now));
}

function tokensWhere(
  events: readonly MembershipEvent[],
  isMeant: (event: TokenEvent) => boolean,
): readonly ActiveToken[] {
  const revoked = revocations(events);
  return events
    .filter((event) => event.kind === "token")
    .filter(isMeant)
    .map(({ v: _v, kind: _kind, dot, at, by, client: _client, ...grant }) => {
      const ends = revoked.get(formatDot(dot)) ?? [];
      const expiresAt = epochMillis(Math.min(grant.expiresAt, ...ends.map(({ endsAt = at }) => endsAt)));
      return { ...grant, expiresAt, id: formatDot(dot), createdAt: at, createdBy: by, replaced: ends.length > 0 };
    })
    .sort((one, other) => (one.name < other.name ? -1 : one.name > other.name ? 1 : one.createdAt - other.createdAt));
}

/**
 * The token events to keep when the log drops all events up to `dropped`. These are the creations and scheduled ends of
 * active tokens, and revocations whose token's creation is not among the dropped events. That creation may still
 * arrive, and would otherwise revive the token.
 */
export function tokenEventsInEffect(
  events: readonly MembershipEvent[],
  dropped: Vector,
  now: EpochMillis,
): ReadonlySet<MembershipEvent> {
  const revoked = revocations(events);
  const retained = new Set<MembershipEvent>();
  const names = new Set<string>();
  for (const event of events) {
    if (event.kind !== "token" || isOver(event, revoked, now)) continue;
    retained.add(event);
    names.add(formatDot(event.dot));
  }
  for (const event of events) {
    if (event.kind === "revoke" && (!covers(dropped, event.token) || names.has(formatDot(event.token))))
      retained.add(event);
  }
  return retained;
}

type Revocations = ReadonlyMap<string, readonly RevokeEvent[]>;

const revocations = (events: readonly MembershipEvent[]): Revocations =>
  Map.groupBy(
    events.filter((event) => event.kind === "revoke"),
    ({ token }) => formatDot(token),
  );

function isOver({ dot, expiresAt }: TokenEvent, revoked: Revocations, now: EpochMillis): boolean {
  const ends = revoked.get(formatDot(dot)) ?? [];
  return expiresAt <= now || ends.some(({ endsAt }) => endsAt === undefined || endsAt <= now);
}

/**
 * Normalizes a token's name, ignoring case, separators and look-alike characters, such as `0` and `o`. Tokens created
 * at run time must differ in this form, since receipts and the audit log identify requesters by name.
 */
export const nameAsRead = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[._-]/g, "")
    .replace(/0/g, "o")
    .replace(/[1i]/g, "l")
    .replace(/rn/g, "m")
    .replace(/vv/g, "w");
