// In the local run, an origin that was added or moved at run time has no link, and the runtime would resolve its
// `host`.

import { expect, test } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { after } from "../../../config/runtime/time/timers.worker.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { asReached, originSender } from "../../../origin/transport/fetch.worker.ts";

test("a request is refused rather than sent to the server that `host` names", async () => {
  const origin = originSchema.parse({ url: "https://origin.invalid", host: "site.invalid" });
  const send = originSender({ MERIDIAN_REGION: "weur" } as Environment, "shop", origin, after);
  const { reply } = send({ method: "GET", path: "/", headers: [], clientHost: "site.invalid" });
  expect(await reply).toEqual({ kind: "error", error: "not-configured" });
});

test.each([
  ["on this machine gets its own Host under wrangler dev", "http://127.0.0.1:3000", {}, undefined],
  [
    "on this machine gets the client's Host through a link",
    "http://127.0.0.1:3000",
    { ORIGIN_SHOP: { fetch } },
    "client",
  ],
  ["elsewhere never gets its own Host in place of the client's", "https://origin.invalid", {}, "client"],
])('an origin with host: "client" %s', (_, url, bindings, host) => {
  const origin = originSchema.parse({ url, host: "client" });
  expect(asReached(bindings as unknown as Environment, "shop", origin, "localhost:8787").host).toBe(host);
});

test.each([
  ["*.app.example.com/*", "example.com", "ann.app.example.com", true],
  ["https://*.Example.com/*", undefined, "ann.example.com", true],
  ["*.app.example.com/*", "example.com", "mail.example.com", false],
  ["*.example.com/*", "example.com", "ann.example.com:8443", false],
  ["*example.com/*", "example.com", "notexample.com", false],
  ["*/*", "example.com", "www.example.net", false],
  ["*.example.net/*", "example.com", "www.example.net", false],
  ["*.example.net/*", "example.net", "www.example.net", false],
])("under %s in the zone %s, origin.example.com gets the Host %s: %s", (pattern, zone, host, isSent) => {
  const env = { MERIDIAN_ROUTES: JSON.stringify([{ kind: "route", pattern, zone }]) } as Environment;
  const origin = originSchema.parse({ url: "https://origin.example.com", host: "client" });
  expect(asReached(env, "shop", origin, host).host).toBe(isSent ? host : "client");
});
