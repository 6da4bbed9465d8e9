// Decides which private requests wait at the origin's gate. The edge forwards the others itself (referral.ts), so no
// limit applies to them. That suits a checkout, which must not wait behind a crowd, and a long poll, which would occupy
// a slot. But a crawler of /search would overload the origin that way, and it may look like any guest.
// A client with a login cookie counts as a member, whatever its name: its pages reach no shard (request/cookies.ts).

import type { Fields } from "../http/fields.ts";
import { deviceOf } from "../request/device.ts";
import { markersFor } from "./hit-for-pass.ts";
import type { Known } from "./known.ts";
import type { VisitorFacts } from "./visitor.ts";

/** Whether a private request with these fields is a crawler's, or asks for a guest's page. */
export function needsGate(known: Known, visitor: VisitorFacts, fields: Fields): boolean {
  if (visitor.wants === "events" || visitor.unkeyed === "credentials") return false;
  // PHP labels its answers to polls and beacons as HTML too. Only browsers send a destination.
  if (fields.has("sec-fetch-dest") && fields.get("sec-fetch-mode") !== "navigate") return false;
  if (deviceOf(fields) === "bot") return true;
  const markers = markersFor(known.markers, visitor);
  // An overloaded origin's page is as slow as a long poll, but a poll does not ask for HTML.
  if (markers.some(({ weight }) => weight === "held") && !/html/i.test(fields.get("accept") ?? "")) return false;
  return !visitor.hasOwnCookie && markers.some(({ isHtml }) => isHtml);
}
