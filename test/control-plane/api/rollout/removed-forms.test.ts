// The control API and a stored version with forms of settings that the schema refuses.

import { expect, test } from "vitest";
import { Deployment } from "../deployment.ts";

const shop = { url: "https://shop.example" };
const route = { name: "all", origin: "shop", ttl: { defaultSeconds: 5 } };
const REMOVED = { origins: { shop: { ...shop, idleTimeoutSeconds: 0 } }, routes: [{ ...route, edgeCopies: false }] };
const PRESENT = { origins: { shop }, routes: [{ ...route, edgeCache: "never" }] };

async function call(deployment: Deployment, path: string, body?: object) {
  const sent = body && { method: "POST", body: JSON.stringify(body), headers: { "content-type": "application/json" } };
  const response = await deployment.request(`/v1/config${path}`, { as: "config", ...sent });
  return { status: response.status, text: await response.text() };
}

/** Stores the version in the hubs directly, because the API refuses it. */
async function withStoredVersion() {
  const deployment = await Deployment.start();
  const command = { v: 1, settings: JSON.stringify(REMOVED), kept: {}, replaces: "0", by: "tester" };
  await deployment.rollout.respond("/versions", command, "weur");
  return { deployment, id: JSON.parse((await call(deployment, "")).text).version as string };
}

test("a stored version is shown in a form that can be applied again", async () => {
  const { deployment, id } = await withStoredVersion();
  const { origins, routes } = JSON.parse((await call(deployment, `/versions/${id}`)).text);
  expect({ origins, routes }).toEqual(PRESENT);
  expect(await call(deployment, "/versions", { origins, routes, canary: "none" })).toMatchObject({ status: 202 });
});

test("a rollback to a stored version with removed forms is accepted", async () => {
  const { deployment, id } = await withStoredVersion();
  await call(deployment, "/versions", { origins: { shop }, routes: [route], canary: "none" });
  const back = await call(deployment, "/rollback", { to: id });
  expect(back).toMatchObject({ status: 202, text: expect.stringContaining(`rollback to ${id}`) });
});

test.each([
  ["/routes/0/edgeCopies", { routes: REMOVED.routes }],
  ["/origins/shop/idleTimeoutSeconds", { origins: REMOVED.origins }],
])("a new version with %s is refused", async (pointer, removed) => {
  const refused = await call(await Deployment.start(), "/versions", { ...PRESENT, ...removed, canary: "none" });
  expect(refused).toMatchObject({ status: 422, text: expect.stringContaining(pointer) });
});
