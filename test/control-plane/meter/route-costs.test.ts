// Adding up the routes' costs. test/deployed/route-costs.test.ts compares them with an origin's log.

import { expect, test } from "vitest";
import { MOST_ROUTES } from "../../../config/schema/schema.ts";
import { sumRouteCosts } from "../../../control-plane/meter/route-costs.ts";

const cost = (route: string, seconds: number) => ({ route, fetches: 3, fills: 2, timeouts: 1, seconds });

test("a route's costs are added up over the parts that have any, and the most seconds come first", () => {
  const parts = [
    { routeCosts: [cost("pages", 3), cost("constructor", 2)] },
    {},
    { routeCosts: [cost("constructor", 2)] },
  ];
  expect(sumRouteCosts(parts).routeCosts).toEqual([
    { route: "constructor", fetches: 6, fills: 4, timeouts: 2, seconds: 4 },
    cost("pages", 3),
  ]);
});

test("of more routes than a configuration can have, the cheapest is dropped", () => {
  const routeCosts = Array.from({ length: MOST_ROUTES + 1 }, (_, index) => cost(`route-${index}`, index));
  expect(sumRouteCosts([{ routeCosts }]).routeCosts).toEqual(routeCosts.slice(1).toReversed());
});
