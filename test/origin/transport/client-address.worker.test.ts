// The visitor's address on the ways to an origin that do not pass the zone's proxy exactly once.

import { expect, onTestFinished, test, vi } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { useBundled } from "../../../config/rpc/nodes.worker.ts";
import { after } from "../../../config/runtime/time/timers.worker.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { deployedText } from "../../../config/version/compiled.ts";
import { originSender, sendOnward } from "../../../origin/transport/fetch.worker.ts";
import { resolveOrigin } from "../../../origin/transport/resolve-origin.ts";

const ORIGIN = originSchema.parse({ url: "https://origin.test" });
const VISITOR = "198.51.100.7";
const ALL_WORKERS = "2a06:98c0:3600::103";

/** Also takes the place of the global `fetch`. */
function recordingOrigin() {
  const received: Headers[] = [];
  const fetch = async (_: unknown, init: RequestInit) => {
    received.push(new Headers(init.headers));
    return new Response(null, { status: 204 });
  };
  vi.stubGlobal("fetch", fetch);
  onTestFinished(() => void vi.unstubAllGlobals());
  return { fetch, received };
}

test.each<[string, (binding: object) => object, string | null]>([
  ["a bound Worker gets", (binding) => ({ ORIGIN_SHOP: binding }), VISITOR],
  ["a server gets no", () => ({}), null],
  ["a server behind a local run gets no", (binding) => ({ ORIGIN_SHOP: binding, MERIDIAN_REGION: "weur" }), null],
])("%s CF-Connecting-IP", async (_, environmentWith, address) => {
  const { fetch, received } = recordingOrigin();
  const send = originSender(environmentWith({ fetch }) as Environment, "shop", ORIGIN, after);
  await send({ method: "POST", path: "/", headers: [["x-real-ip", VISITOR]], clientHost: "site.test" }).reply;
  expect(received.map((headers) => headers.get("cf-connecting-ip"))).toEqual([address]);
});

test.each([
  ["worker", VISITOR],
  ["certificate", null],
  ["vpc-service", null],
  ["vpc-network", null],
] as const)("behind a deployment's binding of the kind %s, CF-Connecting-IP is %s", async (kind, address) => {
  const config = {
    origins: { shop: { url: ORIGIN.url } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "shop" }],
  };
  useBundled(deployedText(config, [{ routes: [], bindings: { ORIGIN_SHOP: kind } }]));
  const { fetch, received } = recordingOrigin();
  const send = originSender({ ORIGIN_SHOP: { fetch } } as unknown as Environment, "shop", ORIGIN, after);
  await send({ method: "POST", path: "/", headers: [["x-real-ip", VISITOR]], clientHost: "site.test" }).reply;
  expect(received.map((headers) => headers.get("cf-connecting-ip"))).toEqual([address]);
});

test("a fetch that returns to an edge goes on with its visitor's address, not with that of all Workers", async () => {
  const { received } = recordingOrigin();
  const headers = { "x-forwarded-for": `${VISITOR},${ALL_WORKERS}`, "x-real-ip": ALL_WORKERS };
  await sendOnward(new Request("https://origin.test/", { headers }), resolveOrigin(ORIGIN, "/", "global-fetch"));
  expect(received.map((sent) => [sent.get("x-forwarded-for"), sent.get("x-real-ip")])).toEqual([[VISITOR, VISITOR]]);
});
