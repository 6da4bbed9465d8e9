// Which emulated data centres keep their edges.

import { expect, test } from "vitest";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { EMULATED_DATA_CENTRES, RunningEdges } from "../../../edge/local/running-edges.ts";

const SHARE = EDGE_LIMITS.copiesBytes;

function running(): (code: string) => { bytes: number } {
  const edges = new RunningEdges<{ bytes: number }>(({ bytes }) => bytes);
  return (code) => edges.use(code, () => ({ bytes: 0 }));
}

test("beyond their number, the edge that was idle longest ends", () => {
  const use = running();
  const [busy, idle] = [use("GRU"), use("BOM")];
  for (let others = 2; others < EMULATED_DATA_CENTRES; others += 1) use(`X${others}`);
  expect(use("GRU")).toBe(busy);
  use("JNB");
  expect(use("GRU")).toBe(busy);
  expect(use("BOM")).not.toBe(idle);
});

test("an edge may fill its whole share of memory, and all others together one more", () => {
  const use = running();
  const [first, second, third] = [use("GRU"), use("BOM"), use("JNB")];
  [first.bytes, second.bytes, third.bytes] = [SHARE / 2, SHARE / 2, SHARE];
  expect(use("JNB")).toBe(third);
  second.bytes = 0;
  expect(use("GRU")).toBe(first);
  // Beside this one, the others have more than a share.
  expect(use("BOM")).toBe(second);
  expect(use("GRU")).toBe(first);
  expect(use("JNB")).not.toBe(third);
});
