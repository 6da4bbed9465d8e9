// Decides which WebSocket handshakes go to the origin when their URL may also be a stored page. Any client can add the
// headers of a handshake to a request, and an origin without a socket there ignores them and renders the page. So only
// a few handshakes for a cache key are tried at a time, until one opens a connection. If the origin responds to them
// with a page, further ones are ordinary requests for a while (RFC 9110 section 7.8). A socket may share its URL with a
// page and accept only some handshakes, so no client gets all the attempts. Every attempt expires: the platform may end
// a request before it reports its result.

import { clientNetwork } from "../../config/runtime/geo/ip-network.ts";
import { shortHash } from "../../config/runtime/hash.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import { TokenBucket } from "../../config/runtime/time/token-bucket.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { EDGE_LIMITS } from "../limits.ts";

/**
 * The maximum number of WebSocket handshakes that an isolate tries for one cache key until a connection opens. The
 * origin may render a page for each.
 */
export const HANDSHAKE_ATTEMPTS = 6;
/**
 * How many WebSocket handshakes one client may try for a cache key, so that other clients get some of the
 * `HANDSHAKE_ATTEMPTS`.
 */
export const CLIENT_HANDSHAKE_ATTEMPTS = 3;
/** For this long after a WebSocket has opened, handshakes for its cache key are not limited. */
const KNOWN_SOCKET_MILLIS = 600_000;
/** The number of cache keys whose handshakes an isolate remembers, each in up to 2 KiB. */
export const HANDSHAKE_KEYS = 256;
/**
 * A token bucket for the WebSocket handshakes that begin to wait in an isolate. With `handshakeWaitMillis`, it bounds
 * how many wait at once.
 */
const WAITING_HANDSHAKES = { burst: 1_024, perSecond: 100 };

export interface Handshake {
  /** A hash of the cache key. */
  readonly key: string;
  readonly client: string;
  /**
   * A hash of the client, the URL and the `DECIDING` headers. An origin would treat handshakes with equal hashes alike.
   */
  readonly form: string;
}

/**
 * What to do with a handshake: `send` it to the origin and report the result, `wait` and try again, or serve it as an
 * `ordinary` request.
 */
export type HandshakeVerdict = "send" | "wait" | "ordinary";

interface HandshakeAttempt {
  readonly handshake: Handshake;
  readonly state: "sent" | "page";
  readonly expiresAt: number;
}

interface KeyState {
  /** Until this time, the key's URL is known to accept WebSockets. */
  socketUntil: number;
  attempts: readonly HandshakeAttempt[];
}

/** The headers by which origins accept or decline a handshake. */
const DECIDING = ["sec-websocket-protocol", "sec-websocket-version", "origin", "cookie", "authorization"];

/** Describes the handshake of a client for a URL with this cache key. */
export function handshakeOf(key: string, url: string, headers: HeadersList, address: string | undefined): Handshake {
  const client = address === undefined ? "unknown" : clientNetwork(address);
  const form = shortHash([client, url, ...DECIDING.map((name) => headers.get(name))].join("\n"));
  return { key: shortHash(key), client, form };
}

/**
 * Whether a status shows that the origin treated a handshake as a request for a page. Other statuses refuse one client
 * or report a failure, and say nothing about the URL.
 */
const isPage = (status: number): boolean => (status >= 200 && status < 300) || [301, 308, 404, 410].includes(status);

/**
 * Whether `attempts` leave no room for this WebSocket handshake: they reach the limit for its cache key or client, or
 * include an equal handshake.
 */
const leaveNone = (attempts: readonly HandshakeAttempt[], { client, form }: Handshake): boolean =>
  attempts.length >= HANDSHAKE_ATTEMPTS ||
  attempts.filter(({ handshake }) => handshake.client === client).length >= CLIENT_HANDSHAKE_ATTEMPTS ||
  attempts.some(({ handshake }) => handshake.form === form);

/** What one isolate knows about the handshakes for its most recently used keys. */
export class Handshakes {
  readonly #keys = new Map<string, KeyState>();
  readonly #waiting = new TokenBucket(WAITING_HANDSHAKES);

  /** Whether one more handshake may wait for its turn to be sent to the origin. If so, it is counted. */
  mayWait(now: EpochMillis): boolean {
    return this.#waiting.take(now);
  }

  decide(handshake: Handshake, now: EpochMillis): HandshakeVerdict {
    const known = this.#stateOf(handshake, now);
    const pages = known.attempts.filter(({ state }) => state === "page");
    if (now < known.socketUntil)
      return pages.some((page) => page.handshake.form === handshake.form) ? "ordinary" : "send";
    if (leaveNone(pages, handshake)) return "ordinary";
    if (leaveNone(known.attempts, handshake)) return "wait";
    known.attempts = [
      ...known.attempts,
      { handshake, state: "sent", expiresAt: now + EDGE_LIMITS.handshakeAttemptMillis },
    ];
    return "send";
  }

  /** Reports the status of the response to a handshake that was sent. */
  responded(handshake: Handshake, status: number, now: EpochMillis): void {
    const known = this.#stateOf(handshake, now);
    const others = known.attempts.filter((attempt) => attempt.handshake.form !== handshake.form);
    const pages = others.filter(({ state }) => state === "page");
    const page: HandshakeAttempt = { handshake, state: "page", expiresAt: now + EDGE_LIMITS.handshakePageMillis };
    known.attempts = isPage(status) && !leaveNone(pages, handshake) ? [...others, page] : others;
    if (status === 101) known.socketUntil = now + KNOWN_SOCKET_MILLIS;
  }

  #stateOf({ key }: Handshake, now: EpochMillis): KeyState {
    const known = this.#keys.get(key) ?? { socketUntil: 0, attempts: [] };
    known.attempts = known.attempts.filter(({ expiresAt }) => now < expiresAt);
    setLatest(this.#keys, key, known, HANDSHAKE_KEYS);
    return known;
  }
}
