// A route's actions on a response on its way to the client, stored or not, in this fixed order: response headers, the
// headers from before.ts (rate limits), CORS, error pages. They apply here and not before storing, so that a changed
// configuration takes effect at once. Errors and Meridian's own responses get only some of the rules for headers
// (error-caching.ts).

import type { HeaderLine, HeadersList } from "../http/headers-list.ts";
import { toClient } from "../request/header-rules.ts";
import { addCorsHeaders } from "./cors.ts";
import { isPageForScript, rulesForError, rulesForOwn } from "./error-caching.ts";
import { type ErrorPages, pageFor } from "./error-page.ts";
import type { RouteActions } from "./route-actions.ts";

export interface Leaving {
  readonly status: number;
  /** The response's headers, which the actions modify in place. */
  readonly headers: HeadersList;
  /**
   * Who made the response: the origin (through any cache) or Meridian. A preflight's response has its CORS headers
   * already.
   */
  readonly from: "origin" | "meridian" | "preflight";
  /** The headers of the client's request. */
  readonly request: HeadersList;
  readonly said: readonly HeaderLine[];
  readonly requestId: string;
  /** Error pages to use instead of the route's, such as a waiting room's page. */
  readonly pages?: ErrorPages | undefined;
}

/** Applies the actions. Returns the text of an error page that replaces the body, if there is one. */
export function actAfterwards(actions: RouteActions, leaving: Leaving): string | undefined {
  const { headers, request, status, requestId } = leaving;
  if (actions.response !== undefined) {
    const given = headers.get("cache-control");
    if (leaving.from !== "origin") toClient(headers, rulesForOwn(actions.response, headers));
    else toClient(headers, status < 400 ? actions.response : rulesForError(actions.response, headers));
    const isChanged = headers.get("cache-control") !== given;
    if (isChanged && isPageForScript(request, status, headers)) headers.set("cache-control", "no-store");
  }
  for (const [name, value] of leaving.said) {
    if (name === "set-cookie") headers.append(name, value);
    else headers.set(name, value);
  }
  if (actions.cors !== undefined && leaving.from !== "preflight") addCorsHeaders(actions.cors, request, headers);
  const pages = leaving.pages ?? actions.errorPages;
  return pages && pageFor(pages, request, { status, headers, requestId });
}
