// Settings as release 5392365 accepted them.

import { expect, test } from "vitest";
import { upgradeSettings } from "../../../config/schema/earlier-settings.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { validate } from "../../../config/schema/validate.ts";
import { configOfVersion } from "../../../config/version/settings.ts";

const origin = (more = {}) => ({ origins: { shop: { url: "https://shop.example", ...more } } });
const route = (more = {}) => ({ routes: [{ name: "pages", origin: "shop", ...more }] });
const whole = (more = {}) => ({ ...origin(), ...route(), regions: { weur: {} }, ...more });

function configOf(written: object): Config {
  const checked = validate(written);
  if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.errors));
  return checked.config;
}

test.each([
  ["routes[0].edgeCopies", route({ edgeCopies: true }), route({ edgeCache: "auto" })],
  ["routes[0].edgeCopies", route({ edgeCopies: false }), route({ edgeCache: "never" })],
  ["routes[0].edgeCopies", route({ edgeCopies: true, edgeCache: "never" }), route({ edgeCache: "never" })],
  ["origins.shop.headerTimeoutSeconds", origin({ headerTimeoutSeconds: 0 }), origin()],
  ["origins.shop.idleTimeoutSeconds", origin({ idleTimeoutSeconds: 0 }), origin()],
  ["memoryMiB", { memoryMiB: 47 }, { memoryMiB: 48 }],
  ["controlHost", { controlHost: "Control.Example." }, { controlHost: "control.example" }],
  ["controlHost", { controlHost: "bücher.example" }, { controlHost: "xn--bcher-kva.example" }],
  ['aliases["W.test:443"]', { aliases: { "W.test:443": "h.test" } }, { aliases: { "w.test": "h.test" } }],
  ['aliases["w.test"]', { aliases: { "w.test": "H.test." } }, { aliases: { "w.test": "h.test" } }],
  ['aliases["h.test"]', { aliases: { "h.test": "h.test" } }, {}],
])("an old form of %s is read as the present one, with a notice (%#)", (path, old, present) => {
  const written = whole(old);
  expect(configOf(written)).toEqual(configOf(whole(present)));
  expect(upgradeSettings(written).notices).toEqual([expect.stringContaining(`${path}: `)]);
  expect(upgradeSettings(whole(present)).notices).toEqual([]);
});

test("an applied version may have old forms", () => {
  const settings = JSON.stringify({ ...origin({ idleTimeoutSeconds: 0 }), ...route({ edgeCopies: false }) });
  expect(configOfVersion(configOf(whole()), "weur.a.1", { settings, kept: {} })).toMatchObject({
    config: { origins: { shop: { idleTimeoutSeconds: 90 } }, routes: [{ edgeCache: "never" }] },
  });
});

test("an origin's secret may have small letters in its name", () => {
  const secretHeader = { name: "X-Key", secret: "origin_key" };
  expect(configOf(whole(origin({ secretHeader }))).origins.shop).toMatchObject({ secretHeader });
});

test.each([
  route({ edgeCopies: "yes" }),
  origin({ secretHeader: { name: "X-Key", secret: "cluster_key" } }),
  { memoryMiB: 0 },
  { controlHost: "control.example:443" },
  { aliases: { "W.test": "a.test", "w.test": "b.test" } },
  { routes: [null], origins: { shop: 7 } },
])("what has no safe reading is refused: %j", (more) => {
  expect(validate(whole(more)).kind).toBe("invalid");
});
