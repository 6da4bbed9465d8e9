// The platform's facts about a client. Only in production, and never from a field that the client could have sent.

import { clientAcceptEncoding } from "./http/accept-encoding.ts";
import type { Fields } from "./http/fields.ts";
import type { CfFacts } from "./request/client.ts";

export function cfFacts(request: Request, fields: Fields): CfFacts {
  const cf = request.cf as IncomingRequestCfProperties | undefined;
  return {
    connectingIp: fields.get("cf-connecting-ip"),
    scheme: request.url.startsWith("https:") ? "https" : "http",
    country: cf?.country,
    continent: cf?.continent,
    latitude: cf?.latitude,
    longitude: cf?.longitude,
    colo: cf?.colo,
  };
}

/**
 * Gives a request's fields the client's own Accept-Encoding back. The platform decodes a whole response for a client
 * that cannot, but not a range, the length in the answer to HEAD, or a response with `no-transform`.
 */
export function restoreAcceptEncoding(request: Request, fields: Fields): void {
  const cf = request.cf as IncomingRequestCfProperties | undefined;
  // Another Worker has made this request.
  if (cf === undefined || (cf.colo ?? cf.clientAcceptEncoding) === undefined) return;
  const value = clientAcceptEncoding(fields.get("accept-encoding"), cf.clientAcceptEncoding);
  if (value === undefined) fields.delete("accept-encoding");
  else fields.set("accept-encoding", value);
}
