// Finds the ports of a run for tests, before it starts, so that its site can be told the control API's address.
// Invariant: no two runs get the same block, even while their servers are not listening. A process claims a block by
// listening on its last port, which no run uses, until the process ends.

import { randomInt } from "node:crypto";
import { HeldPorts, isFree, PortInUse } from "../local/prepare/free-ports.node.ts";
import { type PortPlan, portPlan, TEST_BLOCKS } from "../local/prepare/ports.ts";

const claims = new HeldPorts();

/** Claims a block of free ports that this process has not had. Rejects if none is left. */
export async function claimPorts(): Promise<PortPlan> {
  const first = randomInt(TEST_BLOCKS.count);
  for (let tried = 0; tried < TEST_BLOCKS.count; tried += 1) {
    const plan = portPlan(TEST_BLOCKS.first + ((first + tried) % TEST_BLOCKS.count) * TEST_BLOCKS.ports);
    const { edges, ...others } = plan;
    try {
      await claims.hold(plan.control + TEST_BLOCKS.ports - 1, "claim of a test");
    } catch (error) {
      if (error instanceof PortInUse) continue;
      throw error;
    }
    if ((await Promise.all([others, edges].flatMap(Object.values).map(isFree))).every(Boolean)) return plan;
  }
  throw new Error(`No ports are free: are ${TEST_BLOCKS.count} CDNs running? Stop each.`);
}
