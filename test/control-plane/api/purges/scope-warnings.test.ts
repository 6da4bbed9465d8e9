// A purge that has older scopes folded into a wider one says so.

import { expect, test } from "vitest";
import type { TokenRecord } from "../../../../control-plane/access/access.ts";
import { widenedWarnings } from "../../../../control-plane/api/purges/scope-warnings.ts";
import { receiptSchema } from "../../../../control-plane/api/schemas.ts";
import { Deployment } from "../deployment.ts";

test("the response names the host that the hub has purged whole", async () => {
  const world = await Deployment.start();
  const widened = [{ kind: "host", host: "shop.example" }];
  for (const hub of world.hubs.values()) {
    const own = hub.fetch.bind(hub);
    hub.fetch = async (url, init) => Response.json({ ...(await (await own(url, init)).json()), widened });
  }
  const { warnings } = receiptSchema.parse(await (await world.purge({ urls: ["https://shop.example/a"] })).json());
  expect(warnings).toEqual([{ code: "widened", detail: expect.stringContaining("the whole host shop.example") }]);
});

test("a token learns the stems of its own tags only", () => {
  const token = { name: "shop", scopes: ["purge"], tags: ["product-*"] } as unknown as TokenRecord;
  const details = widenedWarnings(
    ["product-*", "user-*"].map((tag) => ({ kind: "tag", tag })),
    token,
  );
  expect(details.map(({ detail }) => /widened to (.*?)\./.exec(detail)?.[1])).toEqual([
    "all tags product-*",
    "all tags of one kind",
  ]);
});

test("a token does not learn the names of others' hosts", () => {
  const token = { name: "shop", scopes: ["purge"], hosts: ["shop.example"] } as unknown as TokenRecord;
  const details = widenedWarnings([{ kind: "host", host: "other.example" }, { kind: "everything" }], token);
  expect(details.map(({ detail }) => /widened to (.*?)\./.exec(detail)?.[1])).toEqual(["a whole host", "everything"]);
});
