// Describes a tool's request and the origin's response to the advisor, in the same way for `init` and `doctor`.

import type { Route } from "../../config/schema/schema.ts";
import { hasFormToken } from "../../edge/advice/form-token.ts";
import type { Probe } from "../../edge/advice/probes.ts";
import { headersOf, htmlOf, type SeenResponse, type SiteRequest, sentAt } from "./response.ts";

/** The probe of a request for `url` that had the headers `sent`, and went to the origin without a cache. */
export const probeOf = (url: string, sent: SiteRequest["headers"], response: SeenResponse, route?: Route): Probe => ({
  url,
  request: Object.entries(sent),
  status: response.status,
  response: headersOf(response),
  hasFormToken: hasFormToken(htmlOf(response), route),
  cause: "new",
  at: sentAt(response),
});
