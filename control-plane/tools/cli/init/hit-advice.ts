// What would give more hits than the configuration that `init` writes. Such changes have a price that only the site's
// owner can accept, so the advisor's advice is printed and not written.

import type { Advice as HitAdvice } from "../../../../config/runtime/advice.ts";
import { NAVIGATION_LINES } from "../../../../config/runtime/browser-fields.ts";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { withFramework } from "../../../../config/schema/frameworks.ts";
import { routeSchema } from "../../../../config/schema/schema.ts";
import { adviseOnProbes, type Probe } from "../../../../edge/advice/probes.ts";
import type { Advice } from "./advice.ts";
import { isPurgedByItself } from "./lifetimes.ts";
import { cookiesSetBy, type Seen } from "./seen.ts";
import type { SiteSurvey } from "./survey.ts";

const BROWSER = NAVIGATION_LINES.map((line) => line.split(": ") as [string, string]);

/** The advice on the responses of a look, under the routes that `init` has chosen. */
export function hitAdvice({ seen, byLanguage, door }: SiteSurvey, { routes, names }: Advice): HitAdvice[] {
  return adviseOnProbes(
    seen.flatMap((one) => probesOf(one, door, byLanguage.includes(one) ? ["accept-language"] : undefined)),
    {
      routes: routes.map(({ route }) => withFramework(routeSchema.parse(route))),
      isPurged: isPurgedByItself(seen, names),
    },
  );
}

/** A look keeps no cookies. A returning guest is assumed to have those that were set, and not to get them again. */
function probesOf(one: Seen, door: string, needs: Probe["needs"]): Probe[] {
  const { path, status, fields } = one;
  const response = Object.entries(fields).flatMap(([name, value]) =>
    value === undefined || name === "set-cookie" ? [] : [[name, value] as const],
  );
  const at = epochMillis(Date.parse(fields.date ?? "") || 0);
  const common = { url: `http://${door}${path}`, status, cause: "new", at, needs };
  const pairs = cookiesSetBy(one).map((name) => `${name}=1`);
  const setCookies = pairs.map((pair) => ["set-cookie", pair] as const);
  return [
    { ...common, request: BROWSER, response: [...response, ...setCookies], isFirstVisit: true },
    { ...common, request: [...BROWSER, ["cookie", pairs.join("; ")]], response },
  ];
}
