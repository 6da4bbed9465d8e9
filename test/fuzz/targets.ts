// All targets.

import { ADDRESSES } from "./addresses.ts";
import { HEADERS } from "./headers.ts";
import { MESSAGES_TARGETS } from "./messages.ts";
import { RELAY } from "./relay.ts";
import type { Target } from "./target.ts";

export const TARGETS: readonly Target[] = [...ADDRESSES, ...HEADERS, ...MESSAGES_TARGETS, ...RELAY];
