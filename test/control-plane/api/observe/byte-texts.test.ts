// The sums of bytes never look exact if they leave responses out.

import { expect, test } from "vitest";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { byteTexts } from "../../../../control-plane/api/observe/byte-texts.ts";
import { addSample, emptySample } from "../../../../control-plane/meter/summary.ts";

const EXACT = { clientBytes: 900, originBytes: 100, clientUnsized: 0, originUnsized: 0 };

test.each([
  [{}, /^Meridian sent 900, and fetched 100 from the origin\.$/],
  [{ clientUnsized: 1 }, /sent at least 900, and fetched 100 .* of 1 sent response is unknown/],
  [{ originBytes: 0, originUnsized: 2 }, /sent 900, and fetched an unknown amount .* of 2 fetched responses is/],
  [{ clientUnsized: undefined, originUnsized: undefined }, /at least 900, .* at least 100 .* without a Content-Length/],
  [{ originBytes: undefined }, /^$/],
])("with %o, the text is %s", (changes, text) => {
  expect(byteTexts({ ...EXACT, ...changes }, String).join(" ")).toMatch(text);
});

test("the origin's responses in an earlier release's sample have an unknown size, but empty ones do not", () => {
  const empty = emptySample(epochMillis(0));
  const earlier = { ...empty, originRequests: 5 };
  const revalidated = addSample(empty, { ...empty, originRequests: 2, originBytes: 0 });
  const fetched = addSample(empty, { ...empty, originRequests: 3, originBytes: 70, originUnsized: 1 });
  expect([earlier, revalidated, fetched].reduce(addSample)).toMatchObject({ originBytes: 70, originUnsized: 6 });
});
