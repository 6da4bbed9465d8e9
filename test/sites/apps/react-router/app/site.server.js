// The site's content, which is in memory, and its cookies.

import { createCookie, createCookieSessionStorage } from "react-router";

export const SHARED = { "Cache-Control": "public, max-age=0, s-maxage=300" };

export const content = { motto: "none", comment: "none" };

export const members = createCookieSessionStorage({ cookie: { name: "__club", httpOnly: true, secrets: ["test"] } });
export const preferences = createCookie("user-prefs");

const forecasts = new Map();

/** A place's forecast, which is pending until a request resolves it. */
export function forecastFor(place) {
  if (!forecasts.has(place)) forecasts.set(place, Promise.withResolvers());
  return forecasts.get(place);
}
