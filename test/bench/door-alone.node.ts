// A front door in its own process, in front of one edge: `node door-alone.node.ts EDGE-PORT`. Prints its port and
// serves until its process is stopped. So its processor time is that of the door alone.

import { REGIONS } from "../../config/runtime/world/regions.ts";
import { openOn } from "../../control-plane/tools/local/door/door.node.ts";
import { createFrontDoor } from "../../control-plane/tools/local/door/doors.node.ts";

const edgePort = Number(process.argv[2]);
const door = createFrontDoor({
  atlas: { home: REGIONS.weur.place, country: () => undefined, address: () => undefined },
  doors: () => [{ region: "weur", place: REGIONS.weur.place, state: "live" }],
  edgePort: () => edgePort,
  controlPort: () => edgePort,
  clusterKey: "k".repeat(43),
  distances: "none",
});
console.log(await openOn(door, 0));
