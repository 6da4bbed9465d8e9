// When a Worker without versions counts as new. A new Worker gets new secrets, so a live one must never count.

import { expect, test } from "vitest";
import type { Account } from "../../../../control-plane/deploy/account/account.node.ts";
import { liveWorker } from "../../../../control-plane/deploy/account/live-worker.node.ts";

const failure = (...codes: number[]) => ({ kind: "failed", codes, detail: "refused" });
const listOf = (...deployments: unknown[]) => ({ kind: "value", value: { deployments } });
const NO_VERSIONS = failure(10222);

function read(settings: unknown, deployments: unknown) {
  const results: Record<string, unknown> = { settings, deployments };
  const call = async (path: string) => results[path.split("/").at(-1) ?? ""] ?? { kind: "value", value: [] };
  return liveWorker({ id: "1", call } as unknown as Account, "cdn");
}

test("a Worker without versions and without deployments counts as new", async () => {
  expect(await read(NO_VERSIONS, listOf())).toMatchObject({ kind: "value", value: { code: "none" } });
});

test.each([
  ["has a deployment", NO_VERSIONS, listOf({ versions: [{ version_id: "1" }] })],
  ["has a list of deployments that is refused", NO_VERSIONS, failure(10013)],
  ["has a list of deployments that times out", NO_VERSIONS, failure()],
  ["has settings that fail for another reason", failure(10013), listOf()],
])("a Worker that %s does not count as new", async (_what, settings, deployments) => {
  expect(await read(settings, deployments)).toMatchObject({ kind: "failed" });
});
