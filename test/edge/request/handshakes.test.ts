// Any client can add WebSocket headers to a request for a cached page. An origin without a socket at that URL ignores
// them and renders the page, so unlimited handshakes would bypass the cache. For each handshake, the edge decides to
// "send" it to the origin, to let it "wait", or to serve it as an "ordinary" request, which the cache may answer.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import {
  CLIENT_HANDSHAKE_ATTEMPTS,
  HANDSHAKE_ATTEMPTS,
  HANDSHAKE_KEYS,
  type Handshake,
  Handshakes,
  handshakeOf,
} from "../../../edge/request/handshakes.ts";

const NOW = epochMillis(0);
/** A handshake from the client with this number, for the cache key `key`. */
const handshakeFrom = (client: number, protocol = "chat", key = "page"): Handshake =>
  handshakeOf(key, "https://site.test/", HeadersList.from([["sec-websocket-protocol", protocol]]), `192.0.2.${client}`);
const MANY_CLIENTS = Array.from({ length: 100 }, (_, client) => handshakeFrom(client));

/**
 * Lets all `handshakes` arrive at once, and returns those that are sent to the origin. The origin responds to them with
 * `status`, or never if there is none.
 */
function arrive(table: Handshakes, handshakes: readonly Handshake[], status?: number): Handshake[] {
  const sent = handshakes.filter((handshake) => table.decide(handshake, NOW) === "send");
  if (status !== undefined) for (const handshake of sent) table.responded(handshake, status, NOW);
  return sent;
}

test.each([200, 301, 404])(
  "after the origin answers a few handshakes with status %d, further ones are ordinary requests for a while",
  (status) => {
    const table = new Handshakes();
    expect(arrive(table, MANY_CLIENTS, status)).toHaveLength(HANDSHAKE_ATTEMPTS);
    expect(table.decide(handshakeFrom(200), epochMillis(EDGE_LIMITS.handshakePageMillis - 1))).toBe("ordinary");
    expect(table.decide(handshakeFrom(200), epochMillis(EDGE_LIMITS.handshakePageMillis))).toBe("send");
  },
);

test("once a socket has opened at a URL, every handshake is sent, unless the same one has just got a page", () => {
  const table = new Handshakes();
  arrive(table, [handshakeFrom(200)], 101);
  expect(arrive(table, MANY_CLIENTS, 200)).toEqual(MANY_CLIENTS);
  expect([table.decide(handshakeFrom(0), NOW), table.decide(handshakeFrom(201), NOW)]).toEqual(["ordinary", "send"]);
});

test.each([200, undefined])(
  "one client cannot use up a URL's attempts with handshakes that open no socket (status %s)",
  (status) => {
    const table = new Handshakes();
    const wrong = MANY_CLIENTS.map((_, index) => handshakeFrom(1, `wrong-${index}`));
    expect(arrive(table, wrong, status)).toHaveLength(CLIENT_HANDSHAKE_ATTEMPTS);
    expect(table.decide(handshakeFrom(2), NOW)).toBe("send");
  },
);

test.each([302, 400, 401, 502])("status %d does not mark a URL as a page", (status) => {
  const table = new Handshakes();
  arrive(table, MANY_CLIENTS, status);
  expect(table.decide(handshakeFrom(0), NOW)).toBe("send");
});

test("a handshake that never gets a response stops blocking others after a while", () => {
  const table = new Handshakes();
  arrive(table, MANY_CLIENTS);
  expect(table.decide(handshakeFrom(200), epochMillis(EDGE_LIMITS.handshakeAttemptMillis - 1))).toBe("wait");
  expect(table.decide(handshakeFrom(200), epochMillis(EDGE_LIMITS.handshakeAttemptMillis))).toBe("send");
});

test("the least recently used key is forgotten", () => {
  const table = new Handshakes();
  for (let key = 0; key <= HANDSHAKE_KEYS; key += 1) arrive(table, [handshakeFrom(1, "chat", `${key}`)], 200);
  expect(["1", "0"].map((key) => table.decide(handshakeFrom(1, "chat", key), NOW))).toEqual(["ordinary", "send"]);
});
