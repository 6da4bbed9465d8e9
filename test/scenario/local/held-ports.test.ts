// A start reserves its ports from the beginning, with real sockets.

import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import { afterEach, expect, it } from "vitest";
import { closeDoor, openOn } from "../../../control-plane/local/door/door.node.ts";
import { HeldPorts, isFree, PortInUse } from "../../../control-plane/local/prepare/free-ports.node.ts";
import { freeFrontDoor } from "../../fixtures/free-ports.node.ts";

const held = new HeldPorts();
afterEach(() => held.release());

it("a reserved port is unavailable to others, and free for its server once it is released", async () => {
  const port = await freeFrontDoor();
  await held.hold(port, "front door");
  expect(await isFree(port)).toBe(false);
  const early = connect(port, "127.0.0.1");
  const [error] = (await once(early, "error")) as [NodeJS.ErrnoException];
  expect(error.code).toBe("ECONNRESET");
  await held.release(port);
  const server = createServer();
  expect(await openOn(server, port, "front door")).toBe(port);
  await closeDoor(server);
});

it("a port in use by another process is reported with its purpose and what to do, wherever it is detected", async () => {
  const port = await freeFrontDoor();
  const other = createServer();
  await openOn(other, port);
  const advice = `port ${port}, which the control API needs, is in use. Stop the program`;
  await expect(held.hold(port, "control API")).rejects.toThrow(advice);
  // Another program takes the port between its release and the next use.
  const late = openOn(createServer(), port, "control API");
  await expect(late).rejects.toThrow(advice);
  await expect(late).rejects.toBeInstanceOf(PortInUse);
  await closeDoor(other);
});
