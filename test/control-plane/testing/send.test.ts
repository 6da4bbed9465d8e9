// The headers that `meridian/test` sends unless a test gives its own.

import { expect, test } from "vitest";
import { BROWSER_ACCEPT } from "../../../config/runtime/http/browser-headers.ts";
import { BROWSER_HEADERS } from "../../../control-plane/testing/send.node.ts";

test("a test accepts the same image formats in every release, and finds what a prefetch has stored", () => {
  expect(BROWSER_HEADERS.accept?.match(/(?<=image\/)\w+/g)).toEqual(["avif", "webp", "apng"]);
  expect(BROWSER_ACCEPT.document).toContain(BROWSER_HEADERS.accept);
});
