// What a token that lacks a permission is told, by the stand-in's refusals.

import { expect, test } from "vitest";
import * as z from "zod";
import { accountHosts } from "../../../../control-plane/deploy/account/attachments.node.ts";
import { describeFailure, type LiveWorker } from "../../../../control-plane/deploy/account/what-is-live.ts";
import { whyDomainsAreUnsafe } from "../../../../control-plane/deploy/publish/side-effects.node.ts";
import { servedAccount, written } from "../served-account.node.ts";

test.each([
  ["/accounts?per_page=50", "Account Settings, Read"],
  ["/accounts/1/workers/scripts/cdn/secrets", "Workers, Editor"],
  ["/zones?name=example.com", "Zone, Zone, Read"],
  ["/zones/zone/workers/routes", "Workers Routes, Edit"],
  ["/zones/zone/dns_records?name=example.com", "DNS, Read"],
])("a refusal of %s names the permission", async (path, permission) => {
  const { cloud, account } = await servedAccount();
  cloud.forbidden = /./;
  expect(await account.call(path, z.unknown())).toMatchObject({ detail: expect.stringContaining(permission) });
});

test.each([
  ["/accounts/1/workers/workers/cdn?force=true", "Workers, Admin"],
  ["/accounts/1/workers/domains/1", "Workers, Editor"],
])("a refused deletion of %s names the role that may do it", async (path, role) => {
  const { cloud, account } = await servedAccount();
  cloud.forbidden = /./;
  expect(await account.call(path, z.unknown(), "DELETE")).toMatchObject({ detail: expect.stringContaining(role) });
});

test("another failure names no permission", async () => {
  const { account } = await servedAccount();
  const result = await account.call(`/accounts/${account.id}/workers/scripts/missing/secrets`, z.unknown());
  expect(result).toMatchObject({ kind: "failed", detail: expect.not.stringContaining("permission") });
});

test("a token for one Worker is told that it needs all, and is not told to try again", async () => {
  const { cloud, account } = await servedAccount();
  cloud.forbidden = /domains/;
  const settings = { name: "cdn", routes: written(["c.example.com"]) };
  const said = (await whyDomainsAreUnsafe(account, settings, await accountHosts(account, settings))).join();
  expect(said).toContain("for all Workers");
  expect(said).not.toContain("Try again");
});

const NONE: LiveWorker = { code: "none", secrets: [], bindings: [], variables: {}, migration: undefined, versions: [] };
const LIVE: LiveWorker = { ...NONE, code: "meridian", versions: ["1"] };

test.each([
  ["a new Worker", NONE, NONE, "Workers, Admin"],
  ["a new version", LIVE, LIVE, "Workers, Editor"],
  ["the routes", LIVE, { ...LIVE, versions: ["2"] }, "Workers Routes, Edit"],
])("if Cloudflare refuses wrangler %s, the permission is named even without a code", (_, before, after, permission) => {
  expect(describeFailure(undefined, { before, after }, {}).join()).toContain(permission);
});
