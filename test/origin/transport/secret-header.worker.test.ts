// The header by which an origin recognizes requests through Meridian: no client can forge it.

import { expect, test } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { after } from "../../../config/runtime/time/timers.worker.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { originSender } from "../../../origin/transport/fetch.worker.ts";
import { NEUTRAL_HEADERS } from "../../../origin/transport/resolve-origin.ts";

const ORIGIN = originSchema.parse({
  url: "http://origin.test",
  secretHeader: { name: "X-Origin-Secret", secret: "ORIGIN_SECRET" },
});

/** The headers that the origin receives if a request has these. */
async function sent(headers: readonly (readonly [string, string])[]): Promise<Record<string, string>> {
  let got: Headers | undefined;
  const binding = {
    fetch: async (_url: string, init: RequestInit) => {
      got = new Headers(init.headers as HeadersInit);
      return new Response("x");
    },
  };
  const environment = { ORIGIN_SHOP: binding, ORIGIN_SECRET: "right" } as unknown as Environment;
  const { reply } = originSender(
    environment,
    "shop",
    ORIGIN,
    after,
  )({ method: "GET", path: "/", headers, clientHost: "site.test" });
  await reply;
  return Object.fromEntries(got ?? []);
}

test("only Meridian's own value arrives, in a single spelling", async () => {
  const forged = ["x-origin-secret", "x_origin_secret", "X_Origin-Secret", "x.origin.secret"];
  const headers = [...forged.map((name) => [name, "guess"] as const), ["x-origin-secrets", "other"] as const];
  expect(await sent(headers)).toEqual({
    ...Object.fromEntries(NEUTRAL_HEADERS),
    "x-origin-secret": "right",
    "x-origin-secrets": "other",
  });
});

test("the other headers arrive with all their lines, whatever their names", async () => {
  const headers = [
    ["X-List", "a"],
    ["x-list", "b"],
    ["constructor", "c"],
  ] as const;
  expect(await sent(headers)).toMatchObject({ "x-list": "a, b", constructor: "c" });
});

test.each([
  ["x bad", "value"],
  ["x-bad", "two\r\nlines"],
])("a request with the header %j: %j is not sent", async (name, value) => {
  const environment = { ORIGIN_SHOP: { fetch: () => expect.unreachable() }, ORIGIN_SECRET: "right" };
  const send = originSender(environment as unknown as Environment, "shop", ORIGIN, after);
  const { reply } = send({ method: "GET", path: "/", headers: [[name, value]] });
  expect(await reply).toEqual({ kind: "error", error: "not-configured" });
});
