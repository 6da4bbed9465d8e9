// The help that the usual mistakes of a first purge by curl get.

import { expect, test } from "vitest";
import { Deployment } from "./deployment.ts";

test("POST /purge names /v1/purges", async () => {
  const world = await Deployment.start();
  const response = await world.request("/purge", { as: "purge", method: "POST", body: '{"tags":["a"]}' });
  expect(response.status).toBe(400);
  expect(await response.text()).toContain("POST /v1/purges");
});

test.each([
  [{ tag: "a" }, /\/tag: unknown member; the known ones are .*tags/],
  [{ tags: ["a"], minVersion: { etag: "a" } }, /\/minVersion\/etag: unknown member; the known ones are .*notEtags/],
])("the unknown member of %j names the known ones", async (body, detail) => {
  const world = await Deployment.start();
  expect(await (await world.purge(body)).json()).toMatchObject({ detail: expect.stringMatching(detail) });
});

test.each([
  [{ urls: ["http://127.0.0.1:8799/a"] }, true],
  [{ prefixes: ["http://127.0.0.1:8799/"], dryRun: true }, true],
  [{ urls: ["http://127.0.0.1:8787/a"] }, false],
])("a purge of %j is warned of the origin's address: %s", async (body, isWarned) => {
  const world = await Deployment.start();
  const response = await world.purge(body);
  expect(response.status).toBe(200);
  expect((await response.text()).includes("origin-url")).toBe(isWarned);
});
