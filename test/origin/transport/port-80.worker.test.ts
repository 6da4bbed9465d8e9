// An origin with a binding has no port 80: a client certificate, a private network or a Worker never gets plain HTTP.

import { expect, onTestFinished, test, vi } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { isBoundBucket } from "../../../origin/transport/fetch.worker.ts";
import { fetchFromPort80 } from "../../../origin/transport/port-80.worker.ts";

const requests: string[] = [];
const fetch = async (url: string): Promise<Response> => new Response(`${requests.push(url)}`);
const environment = { ORIGIN_SHOP: { fetch }, ORIGIN_MEDIA: { get: () => null } } as unknown as Environment;

test("nothing is sent through a binding", async () => {
  const origin = originSchema.parse({ url: "http://origin.test" });
  const outcome = await fetchFromPort80(environment, "shop", origin, { method: "GET", path: "/", headers: [] });
  expect([outcome, requests]).toMatchObject([{ error: "not-configured" }, []]);
});

test.each([
  ["GET", 3_000],
  ["HEAD", 3_000],
  ["DELETE", 90_000],
])("if a firewall drops the packets, a %s ends after %i ms", async (method, millis) => {
  vi.useFakeTimers().stubGlobal("fetch", () => new Promise(() => undefined));
  onTestFinished(() => void vi.useRealTimers().unstubAllGlobals());
  const origin = originSchema.parse({ url: "http://origin.test" });
  let isOver = false;
  void fetchFromPort80(environment, "server", origin, { method, path: "/", headers: [] }).then(() => {
    isOver = true;
  });
  await vi.advanceTimersByTimeAsync(millis - 1);
  expect(isOver).toBe(false);
  await vi.advanceTimersByTimeAsync(1);
  expect(isOver).toBe(true);
});

test("only a bucket's binding still serves visitors on plain HTTP", () => {
  expect(["media", "shop", "server"].map((name) => isBoundBucket(environment, name))).toEqual([true, false, false]);
});
