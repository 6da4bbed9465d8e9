// Lists the limits that a local run lifts in the mode `endless` (config/runtime/time/waits.ts): every timeout between
// nodes, and every threshold at which a late response counts as a failure. Timeouts for origins and clients stay.

import { LIMITS } from "../../config/limits.ts";
import { ENDLESS_MILLIS, type Waits } from "../../config/runtime/time/waits.ts";
import { API_LIMITS } from "../../control-plane/api/limits.ts";
import { HUB_LIMITS } from "../../control-plane/hub/limits.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../limits.ts";

/**
 * Some timeouts from a table such as `EDGE_LIMITS`, in two sets: disabled (`endless`) and as in production
 * (`as-deployed`).
 */
type Lifted = { readonly table: object } & Readonly<Record<Waits, object>>;

const lifted = <Table extends object>(table: Table, names: readonly (keyof Table)[]): Lifted => ({
  table,
  endless: Object.fromEntries(names.map((name) => [name, ENDLESS_MILLIS])),
  "as-deployed": Object.fromEntries(names.map((name) => [name, table[name]])),
});

const LIFTED: readonly Lifted[] = [
  lifted(LIMITS, ["aliveProbeAfterMillis", "aliveProbeTimeoutMillis", "gatherTimeoutMillis"]),
  lifted(EDGE_LIMITS, [
    "slowProbeMillis",
    "queuedMillis",
    "slowFromMillis",
    "changeReportMillis",
    "turnTimeoutMillis",
    "storeReadMillis",
    "storeWriteMillis",
    // `regionSends` is a number of attempts. Once it is lifted, the request's own time limit ends them.
    "regionSends",
  ]),
  lifted(SHARD_LIMITS, [
    "syncTimeoutMillis",
    "earlierOwnerMillis",
    "heldTimeoutMillis",
    "forgetTimeoutMillis",
    "invalidationTimeoutMillis",
  ]),
  lifted(API_LIMITS, ["hubResponseMillis", "tagWarningMillis"]),
  lifted(HUB_LIMITS, [
    "peerTimeoutMillis",
    "hearTimeoutMillis",
    "applyTimeoutMillis",
    "unshieldTimeoutMillis",
    "durableTimeoutMillis",
    "consultTimeoutMillis",
    "wantTimeoutMillis",
  ]),
];

/** Sets how this process or isolate waits for other nodes. Waits that have begun keep their limit. */
export function setWaits(waits: Waits): void {
  for (const limits of LIFTED) Object.assign(limits.table, limits[waits]);
}

/** For tests that are not about time: waits without a limit for other nodes, and for handshakes and downloads too. */
export function liftTimeouts(): void {
  setWaits("endless");
  Object.assign(EDGE_LIMITS, {
    handshakeAttemptMillis: ENDLESS_MILLIS,
    handshakePageMillis: ENDLESS_MILLIS,
    handshakeWaitMillis: ENDLESS_MILLIS,
  });
  Object.assign(SHARD_LIMITS, { bodyLingersMillis: ENDLESS_MILLIS });
}
