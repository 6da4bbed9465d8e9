// Which links a local run has.

import { expect, test } from "vitest";
import { validate } from "../../../../../config/schema/validate.ts";
import { layLinks } from "../../../../../control-plane/tools/local/link/links.node.ts";

test("every origin has a link, even if its place is unknown or it uses TLS", async () => {
  const checked = validate({
    origins: {
      near: { url: "http://near.example", place: "weur" },
      somewhere: { url: "http://somewhere.example" },
      safe: { url: "https://safe.example" },
    },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "near" }],
  });
  if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.errors));
  const { links, bindings } = await layLinks(checked.config, ["weur"], {}, "emulated");
  for (const link of links.values()) await link.close();
  expect(Object.keys(bindings.weur ?? {})).toEqual(["ORIGIN_NEAR", "ORIGIN_SOMEWHERE", "ORIGIN_SAFE"]);
});
