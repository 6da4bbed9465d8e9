// Counts of the platform's rate limit bindings, which a whole data centre shares.

import { expect, test } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { WorkerPorts } from "../../../edge/serve/ports.worker.ts";

test.each<[string, () => Promise<RateLimitOutcome>, boolean]>([
  ["within its limit lets a request pass", async () => ({ success: true }), true],
  ["beyond its limit refuses a request", async () => ({ success: false }), false],
  ["that fails lets a request pass", () => Promise.reject(new Error("internal error")), true],
])("a binding %s", async (_, limit, expected) => {
  const environment = { LOGIN_RATE: { limit } } as unknown as Environment;
  expect(await new WorkerPorts(environment).actions().isWithinRate("LOGIN_RATE", "login 192.0.2.1")).toBe(expected);
});
