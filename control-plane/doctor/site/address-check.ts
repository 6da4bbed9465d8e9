// Finds an origin that treats the address of Meridian's fills differently from its proxy's own. Such an origin trusts,
// limits or locates clients by address. A request is repeated with and without that address. Only a difference that
// follows the address every time is a finding, so a page that changes by itself is none.

import type { Route } from "../../../config/schema/schema.ts";
import { STRANGER_ADDRESS } from "../../../edge/request/forwarded.ts";
import { languageOf, titleOf } from "../../site/page-info.ts";
import type { SeenResponse } from "../../site/response.ts";
import { departureFrom, wordsOf } from "../../site/stable-text.ts";
import { contentPatterns } from "./differences.ts";
import { outlineOf } from "./misses.ts";
import { type Aspect, hostsOfSite, type ObservedUrl, stableValue } from "./observation.ts";

export const BY_ADDRESS = {
  finding: `the origin responds differently to ${STRANGER_ADDRESS}, the address in Meridian's requests for the cache, than to its proxy's own address`,
  advice: `Exempt ${STRANGER_ADDRESS} from the origin's limits and bans, and give it the site's usual country. Never allow it more than a visitor, because all visitors get its responses. If the origin only hides internal content from it, nothing needs to change`,
} as const;

/** Whether each request has the address. In this order, neither alternating servers nor an edit looks like its effect. */
const WITH_ADDRESS: readonly boolean[] = [true, false, false, true, false, true, true, false];

/** Whether a URL's response depends on a fill's address. `repeat` sends its last request again, with more headers. */
export async function dependsOnAddress(
  observed: ObservedUrl,
  repeat: (headers: Readonly<Record<string, string>>) => Promise<SeenResponse | undefined>,
): Promise<boolean> {
  for (const hasAddress of WITH_ADDRESS) {
    const response = await repeat(hasAddress ? addressHeaders(observed.plan.route) : {});
    if (response === undefined || isUnusual(response, observed) !== hasAddress) return false;
  }
  return true;
}

function addressHeaders({ actions }: Route): Record<string, string> {
  const ofRoute = Object.entries({ ...actions?.request?.add, ...actions?.request?.set })
    .filter(([, value]) => typeof value === "object" && "client" in value && value.client === "address")
    .map(([name]) => name.toLowerCase());
  const plain = ["x-forwarded-for", "x-real-ip", ...ofRoute].map((name) => [name, STRANGER_ADDRESS]);
  return { ...Object.fromEntries(plain), forwarded: `for=${STRANGER_ADDRESS}` };
}

/** Whether a response departs from what the origin has always sent to the first visitor, who named no address. */
function isUnusual(response: SeenResponse, observed: ObservedUrl): boolean {
  const differsIn = (aspect: Aspect): boolean =>
    (stableValue(observed.direct[0], aspect) ?? aspect(response)) !== aspect(response);
  if (differsIn(outlineOf) || differsIn((one) => languageOf(one) ?? "")) return true;
  // A page that prints the address must differ. Its title still tells it from a page that refuses the address.
  if (response.body.includes(STRANGER_ADDRESS))
    return !titleOf(response).includes(STRANGER_ADDRESS) && differsIn(titleOf);
  const [pattern] = contentPatterns(observed);
  return pattern !== undefined && departureFrom(pattern, wordsOf(response.body, hostsOfSite(observed))) !== undefined;
}
