// The installed package has prebuilt scripts (test/package/install.test.ts). A clone has them too, in dist/, but its
// sources may have changed since.

import { expect, test } from "vitest";
import { PREBUILT_SCRIPTS } from "../../../control-plane/local/bundle/bundle.node.ts";

test("a clone never runs a prebuilt script", () => {
  expect([...PREBUILT_SCRIPTS]).toEqual([]);
});
