// Orders a site's origins for a request that an edge sends itself. An origin that the data centre has found hanging
// (store/hanging-origins.ts) comes last, and is checked in the background. The request's own attempts add to the findings.
// Invariants: a finding changes only the order, so no origin is left out. No request waits for the record.
// **Decided: reads and writes have separate findings.** A write waits for a health check, and a read does not. So a slow
// `checkPath` alone moves forms to a backup, as it does without findings, but no pages.
// Very near a region, a GET often leaves before the record arrives. A finding never moves a request from the primary to
// a replica, which may lack the visitor's write.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { type Candidate, firstAlive } from "../../origin/health/failover.ts";
import type { Findings } from "../store/hanging-origins.ts";
import type { UpstreamResult } from "../tier/tier.ts";

/**
 * How long a failure must take to count as hanging: almost a second, the shortest timeout. A quicker failure is cheap
 * enough for each isolate to find out.
 */
const HANGING_MILLIS = 900;

type Server = Candidate<UpstreamResult>;

export interface OrderedRequest {
  /** `read`: a GET or HEAD without a body. */
  readonly kind: "read" | "write";
  readonly findings: Findings;
  /** The replicas of the route's origin. */
  readonly replicas: readonly string[];
  readonly isCancelled: () => boolean;
  readonly now: () => EpochMillis;
  readonly waitUntil: (work: Promise<unknown>) => void;
}

/** Returns `servers` so that the request tries the hanging ones last. Each then reports what its attempts show. */
export function hangingLast(servers: readonly Server[], request: OrderedRequest): Server[] {
  const { kind, findings, replicas, waitUntil } = request;
  // A replica may lack a client's write. So only a request's own failure moves it from the primary to a replica.
  const hasReplica = servers.some(({ name }) => replicas.includes(name));
  const mayMove = ({ name }: Server): boolean => !hasReplica || replicas.includes(name);
  const isHanging = (server: Server): boolean => mayMove(server) && findings.isHanging(subjectOf(server, request));
  const reporting = servers.map((server) => (mayMove(server) ? withReports(server, request) : server));

  // A write cannot be repeated. So it skips a hanging server only for a later one that passes its check sooner.
  // It waits for the first check anyway, so the record may arrive meanwhile.
  if (kind === "write") {
    return reporting.map((server, index) => ({
      ...server,
      async isAlive() {
        const check = server.isAlive();
        waitUntil(check);
        await Promise.race([check, findings.arrived]);
        if (!isHanging(server)) return check;
        const others = reporting.slice(index + 1).filter((other) => other.readiness() === "ready" && !isHanging(other));
        const alive = firstAlive(others);
        // A check that ends with its request would count as running for as long as the isolate lives.
        waitUntil(alive);
        return Promise.race([check, alive.then((other) => other === undefined && check)]);
      },
    }));
  }

  // Check the hanging servers in the background. One that the isolate has seen fail is checked by failover.ts.
  const hanging = reporting.filter(isHanging);
  for (const server of hanging)
    if (server.readiness() === "ready" && findings.takeCheck(subjectOf(server, request))) waitUntil(server.isAlive());
  if (hanging.length === 0) return reporting;

  // Each server is abandoned as soon as in the configured order. So a slow backup still gets its whole timeout, and a
  // hanging origin does not, although it comes last.
  return [...reporting.filter((server) => !hanging.includes(server)), ...hanging].map((server) => ({
    ...server,
    send: () => server.send(reporting.length - 1 - reporting.indexOf(server)),
  }));
}

const subjectOf = ({ name }: Server, { kind }: OrderedRequest): string => `${kind} ${name}`;

/** The same server, which reports whether it responds or hangs. */
function withReports(server: Server, request: OrderedRequest): Server {
  const { kind, findings, now, isCancelled } = request;
  const subject = subjectOf(server, request);
  const hasHung = (sentAt: EpochMillis): boolean => now() - sentAt >= HANGING_MILLIS;
  return {
    ...server,
    async isAlive() {
      const sentAt = now();
      const isAlive = await server.isAlive();
      if (isAlive || !hasHung(sentAt)) findings.end(subject);
      // A failed check prolongs no finding for reads, because pages may work while `checkPath` is slow.
      else if (kind === "write") findings.reportHanging(subject);
      return isAlive;
    },
    async send(others) {
      const sentAt = now();
      const tried = await server.send(others);
      // A write is judged by its check. A read counts only if a check has failed too, so a long poll does not.
      if (kind === "write") return tried;
      if (tried.result.kind === "response") findings.end(subject);
      else if (others > 0 && hasHung(sentAt) && server.readiness() !== "ready" && !isCancelled())
        findings.reportHanging(subject);
      return tried;
    },
  };
}
