// The class of a client's device, as coarse as page layouts need it: four keys per URL instead of one per browser.
// `Sec-CH-UA-Mobile` takes precedence, because it exists for this purpose; then known words in `User-Agent`. It is a
// guess from the client's own headers, so it must never decide about access.

import type { DEVICES } from "../../config/schema/conditions.ts";
import type { HeadersList } from "../http/headers-list.ts";

export type Device = (typeof DEVICES)[number];

/** Matches crawlers, which identify themselves or link to a page about themselves. Cubot is a brand of phones. */
const BOT =
  /(?<!cu)bot\b|crawl|spider|slurp|facebookexternalhit|bingpreview|mediapartners|lighthouse|headless|\+https?:/i;
/** Matches tablets. Android browsers omit "Mobile" on large screens. */
const TABLET = /ipad|tablet|kindle|silk\/|playbook|^(?=.*android)(?!.*mobile)/i;
const MOBILE = /mobi|iphone|ipod|windows phone|opera mini/i;

/** The device class; unknown clients are desktops, whose pages work everywhere. */
export function deviceOf(headers: HeadersList): Device {
  const agent = headers.get("user-agent") ?? "";
  if (BOT.test(agent)) return "bot";
  if (TABLET.test(agent)) return "tablet";
  // A structured boolean (RFC 9651 section 3.3.6). A Chromium tablet sends "?0" and no "Mobile" in its User-Agent.
  const hint = headers.get("sec-ch-ua-mobile")?.trim();
  if (hint === "?1") return "mobile";
  if (hint === "?0") return "desktop";
  return MOBILE.test(agent) ? "mobile" : "desktop";
}
