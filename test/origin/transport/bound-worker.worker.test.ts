// What an exception of a Worker that is bound as an origin means.

import { expect, test } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { after } from "../../../config/runtime/time/timers.worker.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { FAILURES } from "../../../origin/failure.ts";
import { originSender } from "../../../origin/transport/fetch.worker.ts";

const ORIGIN = originSchema.parse({ url: "http://origin.test" });

test.each(["payment refused", "lookup of the user failed", "cannot resolve the name", "connection lost"])(
  'a Worker that throws "%s" may have carried out the request, and only one part of the site has failed',
  async (message) => {
    const fetch = () => Promise.reject(new Error(message));
    const send = originSender({ ORIGIN_SHOP: { fetch } } as unknown as Environment, "shop", ORIGIN, after);
    const reply = await send({ method: "DELETE", path: "/orders/1", headers: [], clientHost: "site.test" }).reply;
    const failure = reply.kind === "error" ? FAILURES[reply.error] : undefined;
    expect(failure).toMatchObject({ elsewhere: "safe", breaker: "section" });
  },
);
