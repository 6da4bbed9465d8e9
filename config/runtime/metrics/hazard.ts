// What visitors were seen to do that speaks against a lifetime. Edges count it in the lists `writes` and `refusals` of
// tops.ts, and edge/advice/hazards.ts decides which paths it concerns.

/**
 * `write`: a guest has written to this resource. `create`: the same, from release 0.15 or earlier. `member-write`: a visitor with a login
 * has. `editor`: this page has sent a PUT, PATCH or DELETE. `denial`, `redirect`: this URL has turned a visitor away.
 */
export const HAZARD_KINDS = ["write", "create", "member-write", "editor", "denial", "redirect"] as const;

export interface Hazard {
  readonly kind: (typeof HAZARD_KINDS)[number];
  /** Without a query. If a redirected URL had one, its `?` stays. */
  readonly url: string;
}
