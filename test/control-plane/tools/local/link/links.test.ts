// Which links a local run has.

import { expect, test } from "vitest";
import { REGIONS } from "../../../../../config/runtime/world/regions.ts";
import { validate } from "../../../../../config/schema/validate.ts";
import { layLinks } from "../../../../../control-plane/tools/local/link/links.node.ts";

test("every origin has a link, even if its place is unknown or it uses TLS", async () => {
  const checked = validate({
    origins: {
      near: { url: "http://near.example", place: REGIONS.apac.place },
      somewhere: { url: "http://somewhere.example" },
      safe: { url: "https://safe.example" },
    },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "near" }],
  });
  if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.errors));
  const { links, bindings, destinations } = await layLinks(checked.config, ["weur"], {}, "emulated");
  for (const link of links.values()) await link.close();
  expect(Object.keys(bindings.weur ?? {})).toEqual([
    "ORIGIN_NEAR",
    "SHORT_ORIGIN_NEAR",
    "ORIGIN_SOMEWHERE",
    "ORIGIN_SAFE",
  ]);
  // Edges add the whole distance to a placed origin, and to the others that to the region.
  expect(destinations.weur).toMatchObject({
    SHARD: { binding: "SHARD", place: REGIONS.weur.place },
    ORIGIN_NEAR: { binding: "SHORT_ORIGIN_NEAR", place: REGIONS.apac.place },
    ORIGIN_SOMEWHERE: { binding: "ORIGIN_SOMEWHERE", place: REGIONS.weur.place },
    ORIGIN_SAFE: { binding: "ORIGIN_SAFE", place: REGIONS.weur.place },
  });
});
