// `meridian purge --refill` against a fake API: the receipt is shown whatever becomes of the refill, and an incomplete
// refill is no success.

import { expect, it } from "vitest";
import { register } from "../../../control-plane/cli/commands/purge.node.ts";
import { apiForEachTest, problemReply, RECEIPT, type Responder } from "./fake-api.ts";
import { runCommand } from "./run-command.ts";

const api = apiForEachTest();

const NONE = { urls: 0, regions: 0, warm: 0, alreadyWarm: 0, unstored: 0, passedOver: 0, failed: 0, bytes: 0 };
const result = (changes: object) => ({ status: 200, body: { ...NONE, omitted: 0, failures: [], ...changes } });
const gone = { url: "https://h/a", region: "weur", reason: "gone", detail: "it is gone (status 404)" };
const broken = { url: "https://h/a", detail: "weur responded with status 500" };

async function purge(refilled: ReturnType<Responder>, ...args: string[]) {
  const address = await api.start(() => (api.requests.length === 1 ? { status: 200, body: RECEIPT } : refilled));
  return runCommand(register, ["purge", "--everything", ...args, "--api", address, "--token", "secret"]);
}

it.each([
  [result({ urls: 2, regions: 3, warm: 5 }), 0, "Refill: 5 warm"],
  [result({ urls: 1, passedOver: 1, skipped: [gone] }), 0, "Skipped https://h/a: it is gone (status 404)."],
  [result({ uncountedSeconds: 30 }), 0, "may not know requests of the last 30 s before the purge"],
  [result({}), 0, "Nothing was refilled"],
  [result({ urls: 1, failed: 1, failures: [broken] }), 3, "https://h/a: weur responded with status 500"],
  [problemReply("hub-unreachable", "no hub responds"), 3, "The purge holds, but the refill is incomplete"],
])("shows the receipt and the refill %#", async (refilled, code, text) => {
  const { out, err, exit } = await purge(refilled, "--refill", "200");
  expect(api.requests[1]?.body).toEqual({ purges: [RECEIPT.id], refill: 200 });
  expect(out).toContain(RECEIPT.id);
  expect(out + err).toContain(text);
  expect(exit).toBe(code);
});

it("prints one JSON object: the receipt with the refill's result", async () => {
  const refilled = result({ urls: 1, warm: 1 });
  const { out } = await purge(refilled, "--refill", "1", "--json");
  expect(JSON.parse(out)).toEqual({ ...RECEIPT, refill: refilled.body });
});

it.each(["0", "1001", "all"])("purges nothing with --refill %s", async (count) => {
  expect((await purge(result({}), "--refill", count)).err).toContain("--refill");
  expect(api.requests).toEqual([]);
});
