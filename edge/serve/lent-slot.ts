// Runs an edge's origin request under a limiter slot that a shard has lent to the edge
// (origin/admission/lent-slots.ts). The edge renews the slot for as long as the shard would have held it: usually until
// the body has ended. The edge also reports the response's head. From that head the shard learns what a scout would
// have shown, so the visitors who wait at the shard share one fill.

import { millis } from "../../config/runtime/units.ts";
import type { SlotReport } from "../../origin/admission/lent-slots.ts";
import { ORIGIN_LIMITS } from "../../origin/limits.ts";
import { waitFor } from "../body/in-flight.ts";
import { discard } from "../body/source.ts";
import { isOriginError } from "../http/store.ts";
import { STALE_AFTER_MILLIS } from "../shard/cached-request.ts";
import type { Handover } from "../tier/wire.ts";
import type { ClientResponse } from "./deliver.ts";
import type { EdgePorts } from "./edge-ports.ts";

/**
 * How long an edge waits for a body to end before reporting the response's headers to the shard. Most bodies end
 * sooner, which saves a message.
 */
const SHORT_BODY_MILLIS = 50;

type SlotPorts = Pick<EdgePorts, "after" | "waitUntil" | "reportSlot">;

/**
 * Awaits an edge's origin request while renewing the limiter slot that a shard has lent for it. Returns undefined if
 * the origin fails or hangs, and the shard can serve a stale response instead.
 */
export async function underLentSlot(
  fetching: Promise<ClientResponse>,
  { region, slot, hasStale }: Handover,
  ports: SlotPorts,
): Promise<ClientResponse | undefined> {
  if (slot !== undefined) {
    const to = { region, shard: slot.shard };
    ports.waitUntil(hold(fetching, (update) => ports.reportSlot(to, { v: 1, id: slot.id, ...update }), ports));
  }
  if (!hasStale) return fetching;
  const response = await waitFor(fetching, millis(STALE_AFTER_MILLIS), ports.after);
  if (response !== undefined && !isOriginError(response.status)) return response;
  void fetching.then(({ body }) => discard(body));
  return undefined;
}

async function hold(
  fetching: Promise<ClientResponse>,
  report: (update: Pick<SlotReport, "state" | "header">) => Promise<void>,
  { after, waitUntil }: SlotPorts,
): Promise<void> {
  const renewingUntil = async <Result>(end: Promise<Result>): Promise<Result> => {
    for (;;) {
      const result = await waitFor(end, millis(ORIGIN_LIMITS.lentSlotRenewedMillis), after);
      if (result !== undefined) return result;
      waitUntil(report({ state: "waiting" }));
    }
  };
  const { status, headers, meta, busy } = await renewingUntil(fetching);
  const header = meta?.answered.by === "origin" ? { status, fields: [...headers] } : undefined;
  const ended = busy && Promise.allSettled([busy]);
  if (ended !== undefined && !(await waitFor(ended, millis(SHORT_BODY_MILLIS), after))) {
    waitUntil(report({ state: "waiting", header }));
    await renewingUntil(ended);
  }
  return report({ state: "ended", header });
}
