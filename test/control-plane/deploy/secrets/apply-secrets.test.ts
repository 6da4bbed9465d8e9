// What follows `meridian wrangler secret`, against the stand-in for Cloudflare's API.

import { expect, test } from "vitest";
import { watchSecrets } from "../../../../control-plane/deploy/secrets/apply-secrets.node.ts";
import { rollbackOf } from "../../../../control-plane/deploy/secrets/rollback-version.node.ts";
import { putVersion, servedAccount, type Uploaded } from "../served-account.node.ts";

const DELAY = /five minutes.*npx meridian deploy --env staging$/;

async function watched(live?: Uploaded) {
  const { cloud, account } = await servedAccount();
  putVersion(cloud, live);
  const apply = await watchSecrets(account, { name: "cdn", environment: "staging" });
  return { cloud, account, apply: async () => (await apply()).join("\n"), worker: () => cloud.workers.get("cdn") };
}

test("the version with a new secret reaches busy objects at once", async () => {
  const { cloud, apply, worker } = await watched();
  const version = putVersion(cloud);
  expect(await apply()).toContain("now restart");
  expect([cloud.live("cdn")?.id, worker()?.deferredUntil]).toEqual([version, 0]);
});

test("the version from before the change is never deployed", async () => {
  const { apply, worker } = await watched();
  expect(await apply()).toMatch(DELAY);
  expect(worker()?.deployments).toHaveLength(1);
});

test("a Worker that is not Meridian is left alone", async () => {
  const { cloud, apply, worker } = await watched({ script: "a blog" });
  putVersion(cloud, { script: "a blog" });
  expect([await apply(), worker()?.deployments.length]).toEqual(["", 2]);
});

test.each([/^POST/, /^GET/])("if Cloudflare refuses %s, the owner learns the delay and its remedy", async (calls) => {
  const { cloud, apply } = await watched();
  putVersion(cloud);
  cloud.forbidden = calls;
  expect(await apply()).toMatch(DELAY);
});

test("a rollback after a changed secret goes to the version before it, and otherwise leaves the choice to wrangler", async () => {
  const { cloud, account, apply } = await watched();
  const before = cloud.live("cdn")?.id;
  putVersion(cloud);
  expect(await rollbackOf(account, "cdn")).toEqual({ kind: "chosen", version: undefined });
  await apply();
  expect(await rollbackOf(account, "cdn")).toEqual({ kind: "chosen", version: before });
});

test("a rollback is refused if the deployments cannot be read", async () => {
  const { cloud, account } = await watched();
  cloud.forbidden = /^GET/;
  expect(await rollbackOf(account, "cdn")).toMatchObject({ kind: "refused" });
});
