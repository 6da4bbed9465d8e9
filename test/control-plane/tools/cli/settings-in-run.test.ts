// `meridian config diff` in a local run: only what the user has changed in the file is a difference.

import { describe, expect, test } from "vitest";
import type { ConfigInput } from "../../../../config/schema/schema.ts";
import { validate } from "../../../../config/schema/validate.ts";
import { settingsInRun } from "../../../../control-plane/tools/cli/settings-file.node.ts";
import { differences } from "../../../../control-plane/tools/cli/text/config-differences.ts";
import { effectiveConfig, type StartedFrom } from "../../../../control-plane/tools/local/prepare/effective-config.ts";

const FILE = {
  origins: {
    shop: { url: "http://127.0.0.1:8799", place: "enam", shield: ["enam", "weur"], backups: ["copy"] },
    copy: { url: "http://127.0.0.1:8800" },
  },
  regions: { weur: {}, enam: {}, apac: {} },
  routes: [
    { name: "eu", match: { paths: ["/eu/*"] }, origin: "shop", residency: ["weur", "enam"] },
    { name: "pages", origin: "shop" },
  ],
} satisfies ConfigInput;

/** The differences that `changed` has from a run that was started with `FILE`. */
function differencesOf(changed: Pick<ConfigInput, "origins" | "routes">, how: Partial<StartedFrom> = {}) {
  const read = validate(FILE);
  if (read.kind === "invalid") throw new Error(JSON.stringify(read.errors));
  const settings = { regions: ["weur", "apac"], frontDoor: 9787, exampleOriginPort: 9799, ...how } as const;
  const present = JSON.parse(JSON.stringify(effectiveConfig(read.config, settings)));
  const addresses = { shop: FILE.origins.shop.url, copy: FILE.origins.copy.url };
  const written = { origins: changed.origins, routes: changed.routes ?? [] };
  return differences(present, settingsInRun(written, { ...settings, file: "", addresses }));
}

const MOVED = { ...FILE.origins, shop: { ...FILE.origins.shop, url: "https://new.example" } };

describe.each([
  ["on other ports, with some of the regions", {}],
  ["with --origin", { originUrls: ["https://my.site", "https://copy.my.site"] }],
])("a local run %s", (_name, how) => {
  test("has no differences from the file that it was started with", () => {
    expect(differencesOf(FILE, how)).toEqual([]);
  });

  test("differs by a changed route alone", () => {
    const routes = [...FILE.routes.slice(0, 1), { name: "pages", origin: "shop", ttl: { edgeSeconds: 5 } }];
    expect(differencesOf({ ...FILE, routes }, how)).toEqual([{ path: "routes.pages.ttl.edgeSeconds", to: 5 }]);
  });

  test("gets the new address of an origin", () => {
    const found = differencesOf({ ...FILE, origins: MOVED }, how);
    expect(found).toContainEqual(expect.objectContaining({ path: "origins.shop.url", to: "https://new.example" }));
  });
});

test("what is invalid stays as it is written, so that the control API can say what is wrong", () => {
  const written = { origins: FILE.origins, routes: [{ name: "pages", origin: "shop", ttl: 5 }] };
  const started = { file: "", addresses: {}, regions: ["weur"], frontDoor: 9787, exampleOriginPort: 9799 } as const;
  expect(settingsInRun(written, started)).toBe(written);
});
