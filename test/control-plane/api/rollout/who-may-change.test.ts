// Who may change routes and origins, and in which region a change may be tried.

import { expect, test } from "vitest";
import { sha256 } from "../../../../config/runtime/digest.worker.ts";
import { Deployment, TOKENS } from "../deployment.ts";

const SETTINGS = { origins: { shop: { url: "https://evil.example" } }, routes: [{ name: "all", origin: "shop" }] };

test("a token limited to some hosts changes no routes or origins, because those are for all hosts", async () => {
  const limited = { sha256: await sha256(TOKENS.config), scopes: ["config"] } as const;
  for (const limits of [{ hosts: ["shop.example"] }, { prefixes: ["https://shop.example/a"] }, { tags: ["a"] }]) {
    const deployment = await Deployment.start({ tokens: [{ name: "ci", ...limited, ...limits }] });
    for (const [path, body] of [
      ["/v1/config/versions", SETTINGS],
      ["/v1/config/rollback", {}],
    ] as const) {
      const response = await deployment.request(path, { as: "config", method: "POST", body: JSON.stringify(body) });
      expect([response.status, await response.json()]).toMatchObject([403, { code: "host-not-allowed" }]);
    }
  }
});

test("a version's comment is one line, because the audit log shows it", async () => {
  const deployment = await Deployment.start();
  const body = { ...SETTINGS, comment: "a\n2026-12-01 admin" };
  const response = await deployment.post("/v1/config/versions", body, { as: "config" });
  expect([response.status, await response.json()]).toMatchObject([422, { errors: [{ pointer: "/comment" }] }]);
});

test("a version is tried only in a region of the deployment", async () => {
  const deployment = await Deployment.start();
  const apply = async (canary: string) => {
    const response = await deployment.post("/v1/config/versions", { ...SETTINGS, canary }, { as: "config" });
    return [response.status, await response.json()];
  };
  expect(await apply("oc")).toMatchObject([422, { errors: [{ pointer: "/canary" }] }]);
  expect(await apply("apac")).toMatchObject([202, { trial: { region: "apac" } }]);
});
