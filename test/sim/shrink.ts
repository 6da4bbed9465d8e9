// Shortens a failing run: omits steps, then faults of links and clocks, as long as the same check still fails. Every
// purpose has its own random stream, so the rest of the run stays the same. Also describes a step in words.

import type { Plan, Step } from "./plan.ts";
import type { Result } from "./world.ts";

type Simulate = (plan: Plan, tells?: boolean) => Promise<Result>;

/** The shortest plan found that fails the same check, and its run with a trace. */
export async function shrink(
  plan: Plan,
  check: string,
  simulate: Simulate,
): Promise<{ readonly plan: Plan; readonly result: Result }> {
  const fails = async (candidate: Plan): Promise<boolean> =>
    (await simulate(candidate)).findings.some((finding) => finding.check === check);
  let best = plan;
  const tryPlan = async (candidate: Plan): Promise<boolean> => {
    if (!(await fails(candidate))) return false;
    best = candidate;
    return true;
  };
  const { links } = plan;
  await tryPlan({
    ...best,
    links: { ...links, loss: 0, repetition: 0, slow: 0, hubSlow: 0, stragglers: 0 },
    broken: 0,
  });
  for (const quiet of ["loss", "repetition", "slow", "hubSlow", "stragglers"] as const) {
    if (best.links[quiet] > 0) await tryPlan({ ...best, links: { ...best.links, [quiet]: 0 } });
  }
  await tryPlan({ ...best, regions: best.regions.map((region) => ({ ...region, clocks: RIGHT_CLOCKS })) });
  // Each removed step may make another one removable.
  for (let before = Number.POSITIVE_INFINITY; best.steps.length < before; ) {
    before = best.steps.length;
    for (let size = Math.ceil(before / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
      for (let start = 0; start < best.steps.length; ) {
        const steps = [...best.steps.slice(0, start), ...best.steps.slice(start + size)];
        if (!(await tryPlan({ ...best, steps }))) start += size;
      }
    }
  }
  return { plan: best, result: await simulate(best, true) };
}

const RIGHT = { skew: 0, drift: 0 };
const RIGHT_CLOCKS = { hub: RIGHT, shards: RIGHT, edge: RIGHT };

/** A step as a sentence with its instant. */
export const stepTold = (step: Step): string => `${String(step.at).padStart(6)}  ${whatOf(step)}`;

function whatOf(step: Step): string {
  switch (step.kind) {
    case "request": {
      const demand = step.demands ? ", not from before the last accepted purge" : "";
      const leaves = step.leavesAfter === undefined ? "" : `, and goes away after ${step.leavesAfter} ms`;
      const customer = step.customer === undefined ? undefined : `customer ${step.customer}`;
      const who = [step.visitor ?? "analytics", customer, step.accepts].filter(Boolean).join("; ");
      return `a client (${who}) in ${step.region} asks for object ${step.object} (${step.language ?? "any language"})${demand}${leaves}`;
    }
    case "drop":
      return `the origin drops object ${step.object}`;
    case "publish":
      return `object ${step.object} changes`;
    case "change":
      return `a client in ${step.region} changes object ${step.object}, ${step.isForm ? "by a form" : `which shard ${step.shard} is told`}`;
    case "version": {
      const where =
        step.trial === undefined ? "" : `, at first in ${step.trial} alone, where it fails after ${step.for} ms`;
      return `${step.via} is asked for a version in which the objects ${step.bypassed.join()} bypass the cache${where}`;
    }
    case "shards":
      return `${step.via} is asked to divide the keys of ${step.region} by the weights ${step.weights.join()}`;
    case "purge": {
      const scopes = step.scopes.map((scope) => Object.values(scope).join(" ")).join(" and ");
      const changed = step.object === undefined ? "" : `object ${step.object} changes, and `;
      const spares = step.keepImmutable ? " that spares files" : "";
      const key = step.key === undefined ? "" : ` under ${step.key}`;
      return `${changed}${step.region} is asked for a ${step.severity} purge of ${scopes}${spares}${key}, until ${step.waits}`;
    }
    case "list":
      return `${step.region} is asked for the list of purges`;
    case "cut":
      return `messages from ${step.from} to ${step.to} are lost for ${step.for} ms`;
    case "isolate":
      return `${step.region} and all others lose each other's messages for ${step.for} ms`;
    case "deafen":
      return `${step.region}'s hub and shards lose each other's messages for ${step.for} ms`;
    case "busy":
      return `timers of ${step.region}'s ${step.node} are up to ${step.late} ms late for ${step.for} ms`;
    case "evict-shard":
      return `${step.region}'s shard ${step.shard} is reset`;
    case "stop":
      return `nobody reaches ${step.region} for ${step.for} ms`;
    case "replace-shard":
      return `${step.region}'s shard ${step.shard} starts in isolate ${step.to}, and runs twice for ${step.for} ms`;
    case "move-shard":
      return `${step.region}'s shard ${step.shard} moves to isolate ${step.to}`;
    case "detour":
      return `${step.region}'s data centre prefers ${step.to} for ${step.for} ms`;
    case "deploy":
      return `${step.region}'s nodes go over to ${step.ring === "smaller" ? "a ring of fewer shards" : "the ring of all shards"}`;
    case "lose-isolate":
      return `${step.region}'s shards lose all memory`;
    case "crash-hub":
      return `${step.region}'s hub is down for ${step.for} ms`;
    case "stop-at-write": {
      const when = step.written ? "after" : "before";
      return `${step.region}'s hub stops right ${when} it writes its next purge, for ${step.for} ms`;
    }
    case "fill-disk":
      return `${step.region}'s hub can write no events for ${step.for} ms`;
    case "drain":
      return `${step.region} takes no clients for ${step.for} ms`;
    case "lose-disk":
      return `${step.region}'s hub loses its log, and is down for ${step.for} ms`;
    case "configure":
      return `a deploy reaches ${step.region}, with the regions ${step.regions.join(", ")}`;
    case "origin-errs":
      return `the origin answers with errors for ${step.for} ms`;
    case "origin-fails":
      return `the origin refuses connections for ${step.for} ms`;
  }
}
