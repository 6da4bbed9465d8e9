// What an explanation says of the route's actions, and that it counts for no client.

import { expect, test } from "vitest";
import { epochMillis } from "../../../../config/runtime/units.ts";
import type { BeforePorts } from "../../../../edge/action/before.ts";
import { RateTable } from "../../../../edge/action/rate-limit.ts";
import { HeadersList } from "../../../../edge/http/headers-list.ts";
import { countingNobody, edgeResponse } from "../../../../edge/tools/explain/edge-response.ts";

test("a refusal is explained by its code and detail, and a redirect by its target", () => {
  const refusal = { kind: "refused", status: 403, code: "country-denied", title: "", detail: "No.", proxyError: "" };
  expect(edgeResponse({ kind: "refused", refusal, said: [] } as Parameters<typeof edgeResponse>[0])).toEqual({
    status: 403,
    reason: "country-denied",
    text: "No.",
  });
  const headers = HeadersList.from([["location", "/new"]]);
  expect(edgeResponse({ kind: "responded", what: "redirect", status: 301, headers, said: [] })).toEqual({
    status: 301,
    reason: "redirect",
    text: "Redirects to /new",
  });
});

test("an explanation takes nothing from a client's rate, and no turn of a waiting room", async () => {
  const rates = new RateTable();
  const turn = () => expect.unreachable();
  const ports = { rates, room: () => ({ turn }) } as unknown as BeforePorts;
  const own = countingNobody(ports);
  const now = epochMillis(1_000);
  expect(own.rates.take("pages", { requests: 1, perSeconds: 60 }, "192.0.2.1", now).kind).toBe("taken");
  const [route, rule] = [{}, {}] as unknown as Parameters<BeforePorts["room"]>;
  expect((await own.room(route, rule).turn())?.turn).toBeLessThan(now);
  expect(rates.size).toBe(0);
});
