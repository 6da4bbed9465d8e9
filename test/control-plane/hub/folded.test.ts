// A hub that widens purges logs that, with the tokens that sent too many.

import { expect, test } from "vitest";
import { LOG_LIMITS } from "../../../control-plane/hub/log/compaction.ts";
import { PURGE_SET_LIMITS } from "../../../control-plane/purge/room.ts";
import { Network } from "./network.ts";

test("a hub logs folds with the tokens responsible, and only when its hashes overflow", async () => {
  const purges = { ...PURGE_SET_LIMITS, records: 50, hashes: 150 };
  const network = new Network(["weur", "enam", "apac"], 1, 2, { ...LOG_LIMITS, purges });
  const flood = (from: number) =>
    Array.from({ length: 125 }, (_, index) => ({
      kind: "url" as const,
      url: `https://small.example/${from + index}`,
    }));
  await network.purge("weur", { scopes: flood(0), by: "flood" });
  expect(network.notes).toEqual([]);
  await network.purge("weur", { scopes: flood(125), by: "flood" });
  expect(network.notes.find(({ region }) => region === "weur")).toMatchObject({
    kind: "folded",
    by: ["flood"],
    folds: { subdomains: 0, everything: 0 },
  });
});

test("the purge that overfills the set learns the wider scope, also when it is repeated", async () => {
  const network = new Network(["weur"], 1, 2, { ...LOG_LIMITS, purges: { ...PURGE_SET_LIMITS, hashes: 100 } });
  const widened: unknown[] = [];
  for (const part of [1, 2, 3, 3]) {
    const urls = Array.from({ length: 125 }, (_, index) => `https://h.example/${part}/${index}/${"x".repeat(8_000)}`);
    const scopes = urls.map((url) => ({ kind: "url", url }) as const);
    const outcome = await network.purge("weur", { scopes, idempotencyKey: `${part}` });
    widened.push(outcome.kind === "receipt" ? outcome.receipt.widened : outcome);
  }
  const host = [{ kind: "host", host: "h.example" }];
  expect(widened).toEqual([undefined, undefined, host, host]);
});
