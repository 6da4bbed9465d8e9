// Which refused reads the dashboard sends again, and how it notices that it is outdated.

import { expect, onTestFinished, test, vi } from "vitest";
import { type ControlApi, controlApi } from "../../../control-plane/dashboard/api-client.browser.ts";
import { Deployment } from "../api/deployment.ts";

function apiWith(fetch: (url: string, init: RequestInit) => Promise<Response>): ControlApi {
  vi.stubGlobal("fetch", fetch);
  vi.stubGlobal("location", { origin: "https://control.test" });
  onTestFinished(() => void vi.unstubAllGlobals());
  return controlApi("token", () => undefined);
}

test.each([
  [403, "scope-missing", 1],
  [403, "host-not-allowed", 1],
  [400, "no-route", 2],
  [403, "blocked-by-gateway", 2],
])("after a %i with the code %s, two equal reads have cost %i requests", async (status, code, requests) => {
  const fetch = vi.fn(async () => Response.json({ status, code, title: "Refused", detail: "refused" }, { status }));
  const api = apiWith(fetch);
  for (const _ of [1, 2]) expect(await api.call("explain", "explain?url=a")).toMatchObject({ problem: { code } });
  expect(fetch).toHaveBeenCalledTimes(requests);
});

test("a session that began in an outage learns its rights before it reads the audit log", async () => {
  const paths: string[] = [];
  let isDown = true;
  const api = apiWith(async (url) => {
    paths.push(new URL(url).pathname);
    return isDown ? new Response("", { status: 502 }) : Response.json({ caller: { scopes: ["read"], limited: false } });
  });
  expect(await api.call("audit", "audit")).toMatchObject({ problem: { status: 502 } });
  isDown = false;
  expect(await api.call("audit", "audit")).toMatchObject({ problem: { code: "scope-missing" } });
  expect(paths).toEqual(["/v1/regions", "/v1/regions"]);
});

test("the responses of this release's API are read", async () => {
  const deployment = await Deployment.start();
  const api = apiWith((url) => deployment.request(new URL(url).pathname));
  expect(await api.call("keys", "keys")).toMatchObject({ kind: "value" });
});

test.each([
  ["names a later release", { "meridian-request-id": "1", "meridian-release": "meridian-release/99.0.0" }],
  ["names no release, as 0.28 does", { "meridian-request-id": "1" }],
])("the page is outdated if the API %s", async (_, headers) => {
  const api = apiWith(async () => Response.json({}, { headers }));
  const outdated = { title: "This page is outdated", detail: expect.stringContaining("Reload the page.") };
  expect(await api.call("regions", "regions")).toMatchObject({ problem: outdated });
  expect(await api.change("receipt", "purges", {})).toMatchObject({ problem: { ...outdated, mayHaveHappened: true } });
  const listener = { onEvents: vi.fn(), onBreak: vi.fn() };
  expect(await api.tail({}, new AbortController().signal, listener)).toMatchObject(outdated);
  expect(listener.onEvents).not.toHaveBeenCalled();
});

test("another release's refusal is shown as it is", async () => {
  const headers = { "meridian-request-id": "1", "meridian-release": "meridian-release/99.0.0" };
  const api = apiWith(async () => Response.json({ title: "The token is unknown" }, { status: 401, headers }));
  expect(await api.call("regions", "regions")).toMatchObject({ problem: { title: "The token is unknown" } });
});
