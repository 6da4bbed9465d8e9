// A hub that folds purges logs that, with the tokens that sent too many.

import { expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { PURGE_RECORDS } from "../../../control-plane/purge/room.ts";
import { Network } from "./network.ts";

test("a hub logs folds with the tokens responsible, and only when there are too many purges", async () => {
  const network = new Network(["weur", "enam", "apac"]);
  const flood = (from: number) =>
    Array.from({ length: LIMITS.purgeScopes }, (_, index) => ({
      kind: "url" as const,
      url: `https://small.example/${from + index}`,
    }));
  await network.purge("weur", { scopes: flood(0), by: "flood" });
  expect(network.notes).toEqual([]);
  for (let sent = LIMITS.purgeScopes; sent <= PURGE_RECORDS; sent += LIMITS.purgeScopes) {
    await network.purge("weur", { scopes: flood(sent), by: "flood" });
  }
  expect(network.notes.find(({ region }) => region === "weur")).toMatchObject({
    kind: "folded",
    by: ["flood"],
    folds: { subdomains: 0, everything: 0 },
  });
});

test("the purge that overfills the set learns the wider scope, also when it is repeated", async () => {
  const network = new Network(["weur"]);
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
