// Shortens the time for which a hub relies on having heard the others. Modules derive their own times from it when they
// are loaded, so a script imports this file before any other.

import { LIMITS } from "../../../config/limits.ts";

Object.assign(LIMITS, { hearingMillis: 6_000 });
