// An edge that accepts connections but never answers, like a process that hangs: the front door uses the next one.

import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { createServer as createSilence } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { REGIONS } from "../../../config/runtime/world/regions.ts";
import { closeDoor, openOn } from "../../../control-plane/tools/local/door/door.node.ts";
import { createFrontDoor } from "../../../control-plane/tools/local/door/doors.node.ts";
import { LOCAL_LIMITS } from "../../../control-plane/tools/local/limits.ts";

// However slow the machine is, no request tries the silent edge again.
Object.assign(LOCAL_LIMITS, { silentEdgeMillis: 3_600_000 });

let silentCalls = 0;
const silence = createSilence(() => {
  silentCalls += 1;
});
const edge = createServer((request, response) => {
  request.resume().on("end", () => response.end(`from enam: ${request.method}`));
});
let door: Server;
let url: string;
beforeAll(async () => {
  silence.listen(0, "127.0.0.1");
  await once(silence, "listening");
  const [silent, answering] = [silence.address(), await openOn(edge, 0)];
  if (typeof silent !== "object" || silent === null) throw new Error("no port");
  door = createFrontDoor({
    atlas: { home: REGIONS.weur.place, country: () => undefined, address: () => undefined },
    doors: () => (["weur", "enam"] as const).map((region) => ({ region, place: REGIONS[region].place, state: "live" })),
    edgePort: (region) => (region === "weur" ? silent.port : answering),
    controlPort: () => 0,
    clusterKey: "k".repeat(43),
    distances: "none",
  });
  url = `http://127.0.0.1:${await openOn(door, 0)}/`;
});
afterAll(async () => {
  await closeDoor(door);
  await closeDoor(edge);
  silence.close();
});

test("a request that may have changed something gets an error, and is not sent to another edge", async () => {
  const answer = await fetch(url, { method: "POST", body: "once" });
  // A 503 with Retry-After would invite the client to repeat it.
  expect([answer.status, answer.headers.get("retry-after")]).toEqual([502, null]);
  expect(await answer.json()).toMatchObject({ code: "lost-on-the-way" });
});

test("later clients use the next edge, without trying the silent one each time", async () => {
  const before = silentCalls;
  for (const _ of [1, 2, 3]) expect(await (await fetch(url)).text()).toBe("from enam: GET");
  expect(silentCalls).toBe(before);
});
