// Detects a hung target: the kernel accepts connections for a process that hangs. A slow one answers the probe, and the
// request keeps waiting for it.

import { request as httpRequest } from "node:http";
import { LIMITS } from "../../../../config/limits.ts";

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/**
 * Calls `onSilent` unless the target shows a sign of life within the times in LIMITS. Returns a function that stops
 * watching.
 */
export function watch(target: Endpoint, onSilent: () => void): () => void {
  const probing = setTimeout(async () => {
    if (!(await sharedProbe(target))) onSilent();
  }, LIMITS.aliveProbeAfterMillis);
  return () => clearTimeout(probing);
}

/** The probes under way, by target. With one for each request, a crowd would make its own target look hung. */
const probes = new Map<string, Promise<boolean>>();

function sharedProbe(target: Endpoint): Promise<boolean> {
  const name = `${target.host}:${target.port}`;
  const probe =
    probes.get(name) ?? answersProbe(target, LIMITS.aliveProbeTimeoutMillis).finally(() => probes.delete(name));
  probes.set(name, probe);
  return probe;
}

/**
 * Whether a target answers a probe in time. The probe uses a method that an edge's runtime refuses by itself, so it is
 * never counted as a client's request.
 */
export function answersProbe({ host, port }: Endpoint, patienceMillis: number): Promise<boolean> {
  return new Promise((resolve) => {
    const signal = AbortSignal.timeout(patienceMillis);
    const question = httpRequest({ host, port, method: "M-SEARCH", path: "/", agent: false, signal });
    question.on("response", (answer) => {
      answer.resume();
      resolve(true);
    });
    question.on("error", () => resolve(false));
    question.on("close", () => resolve(false));
    question.end();
  });
}
