// The platform's cache is between a Worker's fetch and the origin. It must never respond for the origin, because a
// response that it stored before a purge would get a stamp from after the purge.

import { describe, expect, test } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { after } from "../../../config/runtime/time/timers.worker.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { originSender } from "../../../origin/transport/fetch.worker.ts";

const ORIGIN = originSchema.parse({ url: "http://origin.test" });

/** An origin fetch as the runtime reads it. */
async function sent(
  method: string,
  headers: readonly (readonly [string, string])[] = [],
): Promise<Request | undefined> {
  let request: Request | undefined;
  const fetch = async (url: string, init: RequestInit) => {
    request = new Request(url, init);
    return new Response("x");
  };
  const send = originSender({ ORIGIN_SHOP: { fetch } } as unknown as Environment, "shop", ORIGIN, after);
  await send({ method, path: "/", headers, clientHost: "site.test" }).reply;
  return request;
}

describe("every read from an origin disables the platform's cache", () => {
  test.each([
    ["GET", []],
    ["HEAD", []],
    ["GET", [["range", "bytes=0-1"]]],
    ["GET", [["upgrade", "websocket"]]],
  ] as const)("%s with %o", async (method, headers) => {
    expect((await sent(method, headers))?.cache).toBe("no-store");
  });
});

describe.each([
  ["cache-control", "min-fresh=0"],
  ["pragma", "0"],
])("%s, which the runtime would set to no-cache,", (name, undemanding) => {
  test("demands nothing if the request lacks it, or if it is empty", async () => {
    expect((await sent("GET"))?.headers.get(name)).toBe(undemanding);
    expect((await sent("GET", [[name, ""]]))?.headers.get(name)).toBe(undemanding);
  });

  test("keeps a client's own value", async () => {
    expect((await sent("GET", [[name, "no-cache"]]))?.headers.get(name)).toBe("no-cache");
  });
});

test.each(["PUT", "POST"])("a %s has only its client's Cache-Control, which a bucket stores", async (method) => {
  const { cache, headers } = (await sent(method)) ?? expect.unreachable();
  expect([cache, headers.get("cache-control"), headers.get("pragma")]).toEqual(["default", null, null]);
  expect((await sent(method, [["cache-control", "max-age=60"]]))?.headers.get("cache-control")).toBe("max-age=60");
});
