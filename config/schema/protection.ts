// Which routes are protected: using another route in their place would weaken a restriction on access, rate, place or
// storing. The edge applies them to every reading of a path (edge/route/protected-route.ts), and `validate` warns of
// their paths that look like patterns.

import type { Actions } from "./action-schema.ts";
import type { Route } from "./schema.ts";

/** Whether each action keeps clients out. A new action does not compile without an entry. */
const GUARDS: Readonly<Record<keyof Actions, boolean>> = {
  access: true,
  rateLimit: true,
  waitingRoom: true,
  signed: true,
  jwt: true,
  cors: false,
  redirect: false,
  rewrite: false,
  request: false,
  response: false,
  errorPages: false,
};

const GUARDING = (Object.keys(GUARDS) as (keyof Actions)[]).filter((action) => GUARDS[action]);

export const isProtected = ({ mode, residency, actions }: Route): boolean =>
  mode === "bypass" || residency !== undefined || GUARDING.some((action) => actions?.[action] !== undefined);
