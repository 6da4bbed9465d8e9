// In the local run, an origin that was added or moved at run time has no link, and the runtime would resolve its
// `host`.

import { expect, test } from "vitest";
import type { Environment } from "../../config/runtime/node/environment.worker.ts";
import { after } from "../../config/runtime/node/timers.worker.ts";
import { originSchema } from "../../config/schema/origin-schema.ts";
import { originSender } from "../../origin/fetch.worker.ts";

test("a request is refused rather than sent to the server that `host` names", async () => {
  const origin = originSchema.parse({ url: "https://origin.invalid", host: "site.invalid" });
  const send = originSender({ MERIDIAN_REGION: "weur" } as Environment, "shop", origin, after);
  const { reply } = send({ method: "GET", path: "/", fields: [], clientHost: "site.invalid" });
  expect(await reply).toEqual({ kind: "error", error: "not-configured" });
});
