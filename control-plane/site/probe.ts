// Converts a request of `init` or `doctor` and the origin's response into input for the advisor (edge/advice/).

import type { Route } from "../../config/schema/schema.ts";
import { hasFormToken } from "../../edge/advice/form-token.ts";
import type { Probe } from "../../edge/advice/probes.ts";
import { isFragment } from "../../edge/http/page-marks.ts";
import { headersOf, htmlOf, type SeenResponse, type SiteRequest, sentAt } from "./response.ts";

/** The advisor's record of one direct request to the origin, which had the headers `sent`. */
export const probeOf = (url: string, sent: SiteRequest["headers"], response: SeenResponse, route?: Route): Probe => ({
  url,
  request: Object.entries(sent),
  status: response.status,
  response: headersOf(response),
  hasFormToken: hasFormToken(htmlOf(response), route),
  isFragment: response.isWhole && isFragment(htmlOf(response), headersOf(response)),
  cause: "new",
  at: sentAt(response),
});
