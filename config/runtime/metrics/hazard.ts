// A *hazard* is an observed request which suggests that a TTL would be unsafe for a URL, such as a visitor's write.
// Edges count hazards in the lists `writes` and `refusals` of tops.ts, and edge/advice/hazards.ts decides which paths
// they concern.

/**
 * The reasons why a TTL may be unsafe for a URL.
 * - `write`: a guest wrote to the URL. Stored tops of releases up to 0.15 have `create` instead.
 * - `member-write`: a logged-in visitor wrote to it, or it has a personal name such as `/cart`.
 * - `editor`: a script on the page sent a PUT, PATCH or DELETE.
 * - `denial`, `redirect`: the URL turned a visitor away.
 */
export const HAZARD_KINDS = ["write", "create", "member-write", "editor", "denial", "redirect"] as const;

export interface Hazard {
  readonly kind: (typeof HAZARD_KINDS)[number];
  /** The URL without its query. If a redirected URL had a query, the `?` stays. */
  readonly url: string;
}
