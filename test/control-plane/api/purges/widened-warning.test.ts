// A purge that has older scopes folded into a wider one says so.

import { expect, test } from "vitest";
import type { TokenRecord } from "../../../../control-plane/api/access/access.ts";
import { widenedWarnings } from "../../../../control-plane/api/purges/widened-warning.ts";
import { receiptSchema } from "../../../../control-plane/api/schemas.ts";
import { Deployment } from "../deployment.ts";

test("the purge that overfills the purge set names the host that was purged whole, also when it is repeated", async () => {
  const world = await Deployment.start();
  const warningsOf = async (part: number) => {
    const urls = Array.from(
      { length: 125 },
      (_, index) => `https://shop.example/${part}/${index}/${"x".repeat(8_000)}`,
    );
    return receiptSchema.parse(await (await world.purge({ urls, idempotencyKey: `${part}` })).json()).warnings;
  };
  const widened = [{ code: "widened", detail: expect.stringContaining("the whole host shop.example") }];
  const warnings = [await warningsOf(1), await warningsOf(2), await warningsOf(3), await warningsOf(3)];
  expect(warnings).toEqual([undefined, undefined, widened, widened]);
});

test("a token does not learn the names of others' hosts", () => {
  const token = { name: "shop", scopes: ["purge"], hosts: ["shop.example"] } as unknown as TokenRecord;
  const details = widenedWarnings([{ kind: "host", host: "other.example" }, { kind: "everything" }], token);
  expect(details.map(({ detail }) => /widened to (.*?)\./.exec(detail)?.[1])).toEqual(["a whole host", "everything"]);
});
