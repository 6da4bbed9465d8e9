// The control API and the hubs refuse a version with other guards than the deployed ones. A stored one stays usable.

import { expect, test } from "vitest";
import { compiledText } from "../../../../config/version/compiled.ts";
import { settingsText } from "../../../../config/version/settings.ts";
import { usableBy } from "../../../../control-plane/hub/rollout/ports.worker.ts";
import { Deployment } from "../deployment.ts";

const origins = { shop: { url: "https://shop.example" } };
const all = { name: "all", origin: "shop" };
const block = { access: { deny: { countries: ["AQ"] } } };
const blocked = { origins, routes: [{ ...all, actions: block }] };

async function post(deployment: Deployment, path: string, body: object) {
  const response = await deployment.post(`/v1/config/${path}`, body, { as: "config" });
  return { status: response.status, body: await response.json() };
}

const refusal = (pointer: string, what: string) => ({
  status: 422,
  body: {
    errors: [{ pointer, detail: expect.stringMatching(new RegExp(`^${what}.* in access\\. Only a deployment`)) }],
  },
});

test.each(["versions", "preview"])("POST to %s names a changed guard, and stores nothing", async (path) => {
  const deployment = await Deployment.start({ localMode: false });
  const refused = await post(deployment, path, blocked);
  expect(refused).toMatchObject(refusal("/routes/0", "the route all"));
  expect(JSON.stringify(refused)).toContain("npx meridian deploy");
  const ofSite = await post(deployment, path, { origins, routes: [all], actions: block });
  expect(ofSite).toMatchObject(refusal("/actions", "the site's actions"));
  expect(deployment.hub("weur").requests).not.toContain("POST /versions");
});

test("an earlier release's version with a guard can be left, but not returned to", async () => {
  const deployment = await Deployment.start();
  const command = { v: 1, settings: settingsText(blocked), kept: {}, replaces: "0", by: "owner" };
  await deployment.rollout.respond("/versions", command, "weur");
  expect(await post(deployment, "rollback", {})).toMatchObject({ status: 202 });
  expect(await post(deployment, "rollback", {})).toMatchObject(refusal("/routes/0", "the route all"));
});

test("a hub refuses a changed guard in a new version, but still uses a stored one", () => {
  const usable = usableBy({
    MERIDIAN_CONFIG: compiledText({ regions: { weur: {} }, origins, routes: [all] }),
  } as never);
  const settings = settingsText(blocked);
  expect(usable.guardChangeOf({ settings })).toBe("the route all differs from the deployed one in access");
  expect(usable.errorOf({ settings } as never)).toBeUndefined();
  expect(usable.guardChangeOf({ settings: settingsText({ origins, routes: [all] }) })).toBeUndefined();
});
