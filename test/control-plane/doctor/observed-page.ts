// What the doctor has observed of a page, for tests of its checks: visits, and the plan by which it requested them.

import { originSchema } from "../../../config/schema/origin-schema.ts";
import { routeSchema } from "../../../config/schema/schema.ts";
import type { ObservedUrl, SeenVisit } from "../../../control-plane/doctor/site/observation.ts";

/** A visit without cookies that got an empty 200, unless `more` says otherwise. */
export const visitWith = (more: Partial<SeenVisit>): SeenVisit => ({
  status: 200,
  headers: {},
  setCookies: [],
  body: "",
  isWhole: true,
  sent: {},
  cookies: new Map(),
  ...more,
});

/** The plan for a first page, on a route with these settings. */
export const planOf = (settings: object = {}, origin = "https://o.example"): ObservedUrl["plan"] => ({
  route: routeSchema.parse({ name: "all", origin: "site", ...settings }),
  origin: originSchema.parse({ url: origin }),
  originPath: "/",
  originHeaders: {},
});

/** The first page of a.example, with the visits to its origin and those through Meridian. */
export const observedPage = (seen: Pick<ObservedUrl, "direct" | "through"> & Partial<ObservedUrl>): ObservedUrl => ({
  url: new URL("https://a.example/"),
  destination: "document",
  plan: planOf(),
  errors: {},
  varied: [],
  ...seen,
});
