// Plans in which clients who request one URL at once need different responses: by their encodings, or because the origin
// tells them apart (customers.ts).

import { Chance } from "./chance.ts";
import { CUSTOMERS, OF_CLIENTS, OF_MERIDIAN, routeFor } from "./customers.ts";
import { ACCEPTED } from "./encodings.ts";
import type { Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, requestAt } from "./steps.ts";

/** How the origin tells customers apart, and what it then does. */
function originOf(chance: Chance): Required<Pick<Plan, "objects" | "selector">> {
  if (chance.is(0.2)) return { objects: ["throttled"], selector: { field: "x-forwarded-for", isDeclared: false } };
  if (chance.is(0.2)) return { objects: ["metered"], selector: { field: "x-api-key", isDeclared: chance.is(0.5) } };
  const field = chance.pick([...OF_CLIENTS, ...OF_CLIENTS, ...OF_MERIDIAN]);
  const kind = chance.pick(["by-customer", "public-by-customer", "metered"] as const);
  const isDeclared = field !== "x-api-key" || kind === "public-by-customer" || chance.is(0.5);
  return { objects: [kind], selector: { field, isDeclared } };
}

/**
 * The family `customers`. Customers with different encodings request one page at once, and again when it is stored. It is
 * purged in between. The origin is slow, so that they meet at the edge, in a shard's flight, or in the shield's fetch for
 * several encodings.
 */
export function customers(chance: Chance): Partial<Plan> {
  const origin = originOf(chance);
  const encodings = chance.pick([ACCEPTED.slice(0, 1), ACCEPTED]);
  const visitor = chance.pick(["new", "analytics", "program"] as const);
  const everybody = [...CUSTOMERS.keys()];
  const customers = origin.objects.includes("public-by-customer") ? [...everybody, undefined] : everybody;
  const crowd = (at: number, within: number): Step[] =>
    Array.from({ length: 10 }, (_, index) => ({
      // The customer who is over its quota leads.
      ...requestAt(index === 0 ? at - 1 : at + chance.between(0, within), chance.pick([NEAR, FAR])),
      visitor,
      customer: index === 0 ? 0 : chance.pick(customers),
      accepts: chance.pick(encodings),
    }));
  const purge = { ...purges(BEGINS, NEAR, chance), severity: chance.pick(["hard", "soft"] as const) };
  return {
    ...origin,
    // Other routes may set a header of their own only from what is in their key.
    forward: routeFor(origin.selector).actions === undefined ? chance.pick(["all", "all", "key"]) : "all",
    encodes: true,
    size: chance.pick([300, 2_500]),
    slowObject: { object: 0, takes: chance.pick([60, 400]), pauses: chance.pick([1, 150]) },
    ...(chance.is(0.5) && { coalesces: true, edges: { isolates: 1, churn: 0 } }),
    answersAll: true,
    steps: inOrder([...[2_000, 5_000, BEGINS + 3_000].flatMap((at) => crowd(at, chance.pick([5, 300, 1_000]))), purge]),
  };
}

/** A separate random stream. */
const ENCODINGS = 8_000_003;

/** In every fourth plan, clients accept different encodings. All bodies are long enough to be encoded. */
export function withEncodings(plan: Plan): Plan {
  const chance = new Chance(plan.seed + ENCODINGS);
  if (chance.is(0.75)) return plan;
  const steps = plan.steps.map((step) =>
    step.kind === "request" ? { ...step, accepts: chance.pick(ACCEPTED) } : step,
  );
  return { ...plan, encodes: true, size: 2_500, steps };
}
