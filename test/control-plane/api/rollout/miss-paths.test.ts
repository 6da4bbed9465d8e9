// `GET /v1/config` shows where misses go under the version in use, which need not be the deployed one.

import { expect, test, vi } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import type { ConfigState } from "../../../../control-plane/api/rollout/schemas.ts";
import { Deployment } from "../deployment.ts";

async function originsIn(deployment: Deployment): Promise<string[] | undefined> {
  const { missPaths } = (await (await deployment.request("/v1/config", { as: "config" })).json()) as ConfigState;
  return missPaths?.paths.map(({ origin }) => origin);
}

async function moveOrigin(deployment: Deployment): Promise<void> {
  const settings = { origins: { moved: { url: "https://moved.example" } }, routes: [{ name: "all", origin: "moved" }] };
  await deployment.post("/v1/config/versions", { ...settings, canary: "none" }, { as: "config" });
}

test("the paths of misses follow an applied version, which is read from a hub only once", async () => {
  const deployment = await Deployment.start();
  expect(await originsIn(deployment)).not.toContain("moved");
  await moveOrigin(deployment);
  const respond = vi.spyOn(deployment.rollout, "respond");
  expect([await originsIn(deployment), await originsIn(deployment)]).toEqual([["moved"], ["moved"]]);
  expect(respond.mock.calls.filter((call) => JSON.stringify(call).includes("/versions/"))).toHaveLength(1);
});

test("the paths of misses do not wait a second time for a silent hub", async () => {
  const deployment = await Deployment.start();
  await moveOrigin(deployment);
  deployment.hub("weur").mood = "silent";
  const requestedAt = deployment.time;
  expect(await originsIn(deployment)).toEqual(["moved"]);
  expect(deployment.time - requestedAt).toBe(LIMITS.gatherTimeoutMillis);
});
