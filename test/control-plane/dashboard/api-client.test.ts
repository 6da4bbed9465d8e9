// Which refused reads the dashboard sends again.

import { expect, onTestFinished, test, vi } from "vitest";
import { controlApi } from "../../../control-plane/dashboard/api-client.browser.ts";

test.each([
  [403, "scope-missing", 1],
  [403, "host-not-allowed", 1],
  [400, "no-route", 2],
  [403, "blocked-by-gateway", 2],
])("after a %i with the code %s, two equal reads have cost %i requests", async (status, code, requests) => {
  const fetch = vi.fn(async () => Response.json({ status, code, title: "Refused", detail: "refused" }, { status }));
  vi.stubGlobal("fetch", fetch);
  vi.stubGlobal("location", { origin: "https://control.test" });
  onTestFinished(() => void vi.unstubAllGlobals());
  const api = controlApi("token", () => undefined);
  for (const _ of [1, 2]) expect(await api.call("explain", "explain?url=a")).toMatchObject({ problem: { code } });
  expect(fetch).toHaveBeenCalledTimes(requests);
});
