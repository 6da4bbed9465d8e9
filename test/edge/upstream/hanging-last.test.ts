// The health checks that a write begins while it skips a hanging server. test/deployed/hanging-origins.test.ts has the stories.

import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { hangingLast } from "../../../edge/upstream/hanging-last.ts";

test("a backup's check outlasts a write whose mended origin has passed its own check first", async () => {
  const [primaryCheck, backupCheck] = [Promise.withResolvers(), Promise.withResolvers()];
  const server = (name, { promise }) => ({ name, readiness: () => "ready", isAlive: () => promise });
  const findings = { isHanging: (subject) => subject === "write primary", end: () => undefined };
  let unfinished = 0;
  const waitUntil = (work) => {
    unfinished += 1;
    void work.then(() => unfinished--);
  };
  const request = { kind: "write", findings, replicas: [], now: () => 0, waitUntil };
  const [primary] = hangingLast([server("primary", primaryCheck), server("backup", backupCheck)], request);

  const isAlive = primary.isAlive();
  await setImmediate();
  primaryCheck.resolve(true);
  expect(await isAlive).toBe(true);
  await setImmediate();
  expect(unfinished).toBe(1);
  backupCheck.resolve(true);
  await setImmediate();
  expect(unfinished).toBe(0);
});
