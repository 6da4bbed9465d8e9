// A door whose region restarts: what happens to a request that the restart does not wait for.

import { once } from "node:events";
import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { millis } from "../../../../config/runtime/units.ts";
import { Barrier } from "../../../../control-plane/local/door/barrier.node.ts";
import { closeDoor, createDoor, openOn } from "../../../../control-plane/local/door/door.node.ts";

test.each([
  ["a long poll goes to the restarted region", {}, 0, 200],
  ["a POST is not sent twice", { method: "POST" }, 0, 502],
  ["an event stream does not delay the restart", { headers: { accept: "text/event-stream" } }, 600_000, 200],
])("%s", async (_name, init, timeoutMillis, status) => {
  const [barrier, before, after] = [new Barrier(), createServer(), createServer((_, response) => response.end())];
  let port = await openOn(before, 0);
  const choose = () => ({ targets: [{ host: "127.0.0.1", port, roundTrip: millis(0) }] });
  const door = createDoor({ name: "door", barrier, choose });
  onTestFinished(async () => void (await Promise.all([door, after].map(closeDoor))));
  const pending = fetch(`http://127.0.0.1:${await openOn(door, 0)}/`, init);
  await once(before, "request");
  await barrier.close(timeoutMillis);
  port = await openOn(after, 0);
  await closeDoor(before);
  barrier.open();
  expect((await pending).status).toBe(status);
});
