// Runs before each file of units and proofs, so that a property gets the same inputs in every run. Change the seed to
// try others.

import * as fc from "fast-check";

export const SEED = 20_261_201;

fc.configureGlobal({ seed: SEED });
