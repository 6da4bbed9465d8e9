// A request's id is also its trace id, by whose first bytes some origins sample.

import { expect, test } from "vitest";
import { timeOfId } from "../../../config/runtime/metrics/past-requests.ts";
import { newRequestId } from "../../../edge/request/request-id.worker.ts";

const AT = 1_800_000_000_000;

test("the ids of one second begin with every digit, and each tells that second", () => {
  const ids = Array.from({ length: 2_000 }, () => newRequestId(AT + 999));
  expect(new Set(ids.map((id) => id[0])).size).toBe(16);
  expect(new Set(ids.map((id) => timeOfId(id, AT + 86_400_000)))).toEqual(new Set([AT]));
});

test("an id that 0.28 stored still tells its second", () => {
  expect(timeOfId(`${(AT / 1_000).toString(16)}${"5f0c8a2b".repeat(3)}`, AT + 86_400_000)).toBe(AT);
});
