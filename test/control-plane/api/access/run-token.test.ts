// The token that a run of `deploy` gives to the version which it uploads.

import { expect, test } from "vitest";
import { sha256 } from "../../../../config/runtime/digest.worker.ts";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { runTokenIn } from "../../../../control-plane/access/access.ts";
import { Deployment } from "../deployment.ts";

test("it can purge until it expires, and can never manage tokens", async () => {
  const [bearer, expiry] = ["the-run-token", Date.parse("2026-11-20T11:00:00Z")];
  const deployment = await Deployment.start({ runToken: runTokenIn(`${await sha256(bearer)}:${expiry}`) });
  const purge = () => deployment.post("/v1/purges", { everything: true }, { bearer });
  expect((await purge()).status).toBe(200);
  expect((await deployment.request("/v1/tokens", { bearer })).status).toBe(403);
  deployment.time = epochMillis(expiry);
  expect((await purge()).status).toBe(401);
});

test.each([undefined, "", "a".repeat(64), `${"a".repeat(64)}:`, ":1"])("the variable %j gives none", (variable) => {
  expect(runTokenIn(variable)).toBeUndefined();
});
