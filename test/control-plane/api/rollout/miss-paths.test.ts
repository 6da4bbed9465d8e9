// `GET /v1/config` shows where misses go under the version in use, which need not be the deployed one.

import { expect, test, vi } from "vitest";
import type { ConfigState } from "../../../../control-plane/api/rollout/schemas.ts";
import { Deployment } from "../deployment.ts";

test("the paths of misses follow an applied version, which is read from a hub only once", async () => {
  const deployment = await Deployment.start();
  const origins = async () => {
    const { missPaths } = (await (await deployment.request("/v1/config", { as: "config" })).json()) as ConfigState;
    return missPaths?.paths.map(({ origin }) => origin);
  };
  expect(await origins()).not.toContain("moved");
  const settings = { origins: { moved: { url: "https://moved.example" } }, routes: [{ name: "all", origin: "moved" }] };
  const body = JSON.stringify({ ...settings, canary: "none" });
  const headers = { "content-type": "application/json" };
  await deployment.request("/v1/config/versions", { as: "config", method: "POST", body, headers });
  const asked = vi.spyOn(deployment.rollout, "answer");
  expect([await origins(), await origins()]).toEqual([["moved"], ["moved"]]);
  expect(asked.mock.calls.filter((call) => JSON.stringify(call).includes("/versions/"))).toHaveLength(1);
});
