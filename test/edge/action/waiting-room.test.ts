// Visitors of a waiting room: who enters, who waits, and that nobody enters before their turn.

import { createHmac } from "node:crypto";
import { describe, expect, test } from "vitest";
import { type EpochMillis, epochMillis, seconds } from "../../../config/runtime/units.ts";
import { giveTurn } from "../../../edge/action/turns.ts";
import { enterRoom, type RoomDecision, waitingPage } from "../../../edge/action/waiting-room.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";

const MINUTE = 60_000;
const RULE = { visitorsPerMinute: 60, minutes: 10 };

/** A room whose next turns are known, and visitors who keep their cookies. */
class Room {
  now = epochMillis(1_000_000_000);
  next: EpochMillis | undefined;
  isReachable = true;
  turnsGiven = 0;
  perMinute = RULE.visitorsPerMinute;

  visitor(route = "shop") {
    let cookie = "other=1";
    return async (): Promise<RoomDecision> => {
      const headers = HeadersList.from([["cookie", cookie]]);
      const decision = await enterRoom(
        RULE,
        { route, headers, isSecure: true, now: this.now },
        {
          sign: async (text) => sign(text),
          isSigned: async (text, signature) => sign(text) === signature,
          turn: async () => {
            if (!this.isReachable) return undefined;
            this.turnsGiven += 1;
            const given = giveTurn(this.next, this.perMinute, this.now);
            this.next = given.next;
            return given;
          },
        },
      );
      const set = decision.said.find(([name]) => name === "set-cookie")?.[1];
      if (set !== undefined) cookie = `other=1; ${set.slice(0, set.indexOf(";"))}`;
      return decision;
    };
  }

  pass(millis: number): void {
    this.now = epochMillis(this.now + millis);
  }
}

const sign = (text: string): string => createHmac("sha256", "secret").update(text).digest("base64url");
const waitOf = (decision: RoomDecision): number => (decision.kind === "open" ? 0 : decision.wait);

describe("a waiting room", () => {
  test("lets visitors in at its rate, in the order of their arrival", async () => {
    const room = new Room();
    const visitors = Array.from({ length: 30 }, () => room.visitor());
    const waits: number[] = [];
    for (const visit of visitors) waits.push(waitOf(await visit()));
    // Ten seconds' turns were unused, and the present one.
    expect(waits).toEqual([...new Array(11).fill(0), ...Array.from({ length: 19 }, (_, index) => index + 1)]);
    for (let second = 1; second < 20; second += 1) {
      room.pass(1_000);
      const inside = await Promise.all(visitors.map(async (visit) => waitOf(await visit()) === 0));
      expect(inside.filter(Boolean)).toHaveLength(11 + second);
    }
    expect(room.turnsGiven).toBe(30);
  });

  test("keeps the visitors who are active, and forgets the others", async () => {
    const room = new Room();
    const [busy, idle] = [room.visitor(), room.visitor()];
    await busy();
    await idle();
    for (let minute = 0; minute < 30; minute += 3) {
      room.pass(3 * MINUTE);
      expect(waitOf(await busy())).toBe(0);
    }
    expect(room.turnsGiven).toBe(2);
    await idle();
    expect(room.turnsGiven).toBe(3);
  });

  test.each([0.5, 1, 4, 9])(
    "lets a visitor who was active after %d minutes be idle for the whole time",
    async (active) => {
      const room = new Room();
      const visit = room.visitor();
      await visit();
      room.pass(active * MINUTE);
      await visit();
      room.pass(RULE.minutes * MINUTE);
      await visit();
      expect(room.turnsGiven).toBe(1);
      room.pass(11 * MINUTE);
      await visit();
      expect(room.turnsGiven).toBe(2);
    },
  );

  test("gives a new turn to a visitor who missed its own for as long as a visit", async () => {
    const room = new Room();
    room.next = epochMillis(room.now + 5_000);
    const visit = room.visitor();
    expect(waitOf(await visit())).toBe(5);
    room.pass(11 * MINUTE);
    room.next = epochMillis(room.now + 5_000);
    expect(waitOf(await visit())).toBe(5);
  });

  test("keeps the places of its visitors at any rate", async () => {
    const room = new Room();
    room.perMinute = 7;
    const visitors = Array.from({ length: 5 }, () => room.visitor());
    for (const visit of visitors) await visit();
    for (const visit of visitors) await visit();
    expect(room.turnsGiven).toBe(5);
  });

  test("does not let any cache store a response with a cookie, whatever the origin permits", async () => {
    const room = new Room();
    expect((await room.visitor()()).said).toContainEqual(["cache-control", "no-store"]);
  });

  test("does not let anybody in if no turns can be had", async () => {
    const room = new Room();
    room.isReachable = false;
    expect((await room.visitor()()).kind).toBe("wait");
  });

  test("is open again an hour after a flood of visitors who never return", async () => {
    const room = new Room();
    for (let count = 0; count < 100_000; count += 1) await room.visitor()();
    const late = room.visitor();
    expect((await late()).said).toEqual([]);
    room.pass(61 * MINUTE);
    expect(waitOf(await late())).toBe(0);
  });

  test("hides its cookie from the origin, and keeps the others", async () => {
    const room = new Room();
    const visit = room.visitor();
    await visit();
    const decision = await visit();
    expect(decision.kind === "open" && decision.headers.get("cookie")).toBe("other=1");
  });

  test.each([
    ["a pass that was not signed here", (pass: string) => `${pass.slice(0, -3)}abc`],
    ["a later end", (pass: string) => pass.replace(/\d{10}/, (at) => `${Number(at) + MINUTE}`)],
    ["a turn that is used as a pass", (pass: string) => pass.replace("turn", "pass")],
  ])("does not accept %s", async (_, forge) => {
    const room = new Room();
    room.next = epochMillis(room.now + 5_000);
    const ports = { sign: async (text: string) => sign(text), isSigned: async (t: string, s: string) => sign(t) === s };
    const enter = (cookie: string, turn: EpochMillis) =>
      enterRoom(
        RULE,
        { route: "shop", headers: HeadersList.from([["cookie", cookie]]), isSecure: false, now: room.now },
        { ...ports, turn: async () => ({ turn }) },
      );
    const later = epochMillis(room.now + 5_000);
    const first = await enter("", later);
    const [cookie = ""] = (first.said.find(([name]) => name === "set-cookie")?.[1] ?? "").split(";");
    const second = await enter(forge(cookie), epochMillis(room.now + 60_000));
    expect(waitOf(second)).toBe(60);
  });

  test("is its route's own: a pass opens no other room", async () => {
    const room = new Room();
    const visit = room.visitor();
    const { said } = await visit();
    const [cookie = ""] = (said[0]?.[1] ?? "").split(";");
    const other = HeadersList.from([["cookie", cookie]]);
    let turnRequests = 0;
    await enterRoom(
      RULE,
      { route: "tickets", headers: other, isSecure: true, now: room.now },
      {
        sign: async (text) => sign(text),
        isSigned: async (text, signature) => sign(text) === signature,
        turn: async () => {
          turnRequests += 1;
          return { turn: room.now };
        },
      },
    );
    expect(turnRequests).toBe(1);
  });
});

test("turns are as far apart as the rate says", () => {
  const now = epochMillis(1_000_000);
  expect(giveTurn(epochMillis(now + 500), 120, now)).toEqual({ turn: now + 500, next: now + 1_000 });
});

test("the page says how long, in words", () => {
  expect(waitingPage({ ...RULE, page: "{{wait}}" }, seconds(40))).toBe("40 seconds");
  expect(waitingPage({ ...RULE, page: "{{wait}}" }, seconds(601))).toBe("11 minutes");
  expect(waitingPage(RULE, seconds(1))).toContain("in about 1 second.");
});
