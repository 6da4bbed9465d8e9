// Which WebSocket handshakes reach the origin when their URL may be a stored page.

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
const from = (client: number, protocol = "chat", key = "page"): Handshake =>
  handshakeOf(key, "https://site.test/", HeadersList.from([["sec-websocket-protocol", protocol]]), `192.0.2.${client}`);
const CROWD = Array.from({ length: 100 }, (_, client) => from(client));

/** The handshakes that are sent if all arrive at once. Without a status, the origin never responds. */
function arrive(table: Handshakes, handshakes: readonly Handshake[], status?: number): Handshake[] {
  const sent = handshakes.filter((handshake) => table.decide(handshake, NOW) === "send");
  if (status !== undefined) for (const handshake of sent) table.responded(handshake, status, NOW);
  return sent;
}

test.each([200, 301, 404])(
  "after a few pages with status %d, handshakes are ordinary requests for a while",
  (status) => {
    const table = new Handshakes();
    expect(arrive(table, CROWD, status)).toHaveLength(HANDSHAKE_ATTEMPTS);
    expect(table.decide(from(200), epochMillis(EDGE_LIMITS.handshakePageMillis - 1))).toBe("ordinary");
    expect(table.decide(from(200), epochMillis(EDGE_LIMITS.handshakePageMillis))).toBe("send");
  },
);

test("once a connection has opened, no handshake waits, and pages lock nobody else out", () => {
  const table = new Handshakes();
  arrive(table, [from(200)], 101);
  expect(arrive(table, CROWD, 200)).toEqual(CROWD);
  expect([table.decide(from(0), NOW), table.decide(from(201), NOW)]).toEqual(["ordinary", "send"]);
});

test.each([200, undefined])(
  "one client's wrong handshakes, whose responses have the status %s, leave attempts for others",
  (status) => {
    const table = new Handshakes();
    const wrong = CROWD.map((_, index) => from(1, `wrong-${index}`));
    expect(arrive(table, wrong, status)).toHaveLength(CLIENT_HANDSHAKE_ATTEMPTS);
    expect(table.decide(from(2), NOW)).toBe("send");
  },
);

test.each([302, 400, 401, 502])("status %d does not mark a URL as a page", (status) => {
  const table = new Handshakes();
  arrive(table, CROWD, status);
  expect(table.decide(from(0), NOW)).toBe("send");
});

test("attempts that never get a response expire", () => {
  const table = new Handshakes();
  arrive(table, CROWD);
  expect(table.decide(from(200), epochMillis(EDGE_LIMITS.handshakeAttemptMillis - 1))).toBe("wait");
  expect(table.decide(from(200), epochMillis(EDGE_LIMITS.handshakeAttemptMillis))).toBe("send");
});

test("the least recently used key is forgotten", () => {
  const table = new Handshakes();
  for (let key = 0; key <= HANDSHAKE_KEYS; key += 1) arrive(table, [from(1, "chat", `${key}`)], 200);
  expect(["1", "0"].map((key) => table.decide(from(1, "chat", key), NOW))).toEqual(["ordinary", "send"]);
});
