// The targets that need the platform's own types, with a few hundred inputs each.

import { expect, test } from "vitest";
import { SEED } from "../run/seed.ts";
import { PEERS } from "./peers.worker.ts";

test.each(PEERS.map((one) => [one.name, one] as const))(
  "nothing that is sent makes the target %s fail",
  async (_, { attempt }) => {
    expect(await attempt(1000, SEED)).toBeUndefined();
  },
);
