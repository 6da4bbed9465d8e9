// Which tokens learn the request behind a purge that follows a save.

import { expect, test } from "vitest";
import { receiptFor } from "../../../../control-plane/api/purges/receipts.ts";

const reason = "POST https://cms.test/admin/…";
const receipt = { id: "weur.abcd.1", state: "complete", scopes: [], acceptedAt: 0, regions: [], missing: [], reason };

test.each([
  [{}, "route:editors", reason],
  [{ hosts: ["cms.test"] }, "route:editors", reason],
  [{ hosts: ["site.test"] }, "route:editors", undefined],
  [{ hosts: ["site.test"] }, "*", undefined],
  [{ tags: ["meridian-*"] }, "route:editors", undefined],
  [{ hosts: ["site.test"] }, "ann", reason],
  [{ hosts: ["site.test"] }, "access:ann@site.test", reason],
])("a token with the limits %j reads, of a purge by %s, the reason %s", (token, by, expected) => {
  expect(receiptFor(token, { ...receipt, by }).reason).toBe(expected);
});
