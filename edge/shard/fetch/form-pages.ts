// Reads each page that would get its lifetime from `ttl.pageSeconds`, and marks those with a form's token or a nonce as
// not to be shared. That setting covers pages which nobody has seen yet, and their origin never expected a cache. Only the
// tier that asks the origin reads a page. In doubt it is marked: a page that is too long or too slow stays uncached.
// A page that breaks off is a failure of the origin, and so is a refresh that stalls, is blank or cannot be decoded:
// the stored page stays. A blank one may be meant, like a withdrawn notice, so it is believed after `staleIfErrorSeconds`.

import { MiB, millis, toMillis } from "../../../config/runtime/units.ts";
import { hasFormToken } from "../../advice/form-token.ts";
import { type Body, discard } from "../../body/source.ts";
import { type Gathered, gathered } from "../../body/whole-body.ts";
import { Fields } from "../../http/fields.ts";
import { hasPageLifetime } from "../../http/freshness.ts";
import { hasNonceInMeta } from "../../http/nonce.ts";
import { FORM_TOKEN_FIELD } from "../../http/store.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import { wholeStatus } from "../../sharing/outline.ts";
import { ORIGIN_FAILURES } from "../../tier/failures.ts";
import type { UpstreamAnswer, UpstreamResult } from "../../tier/tier.ts";
import type { Fetch, FetchPorts } from "./keep.ts";
import { hasUsablePage } from "./stored-errors.ts";

/** The longest page that is read, as it is sent. */
const READ_BYTES = 2 * MiB;
/** How long the refresh of a stored page is read. Its visitors get the stored one meanwhile. */
const REFRESH_MILLIS = 60_000;
/** An answer without a tag is no page: it is a health check's `ok`, or a program that has died. */
const TAG = /<[^\s\d=]/;

/** The answer, once its body has been read; undefined if it need not be. Never rejects. */
export function onceRead(ports: FetchPorts, fetch: Fetch, answer: UpstreamAnswer): Promise<UpstreamResult> | undefined {
  const { policy, url, request } = fetch;
  const { status, fields, body, facts, madeOf, responseAt: bornAt } = answer;
  const isWhole = status === 200 && request.method === "GET" && madeOf !== "header";
  if (facts !== undefined || (body.kind === "none" && !isWhole)) return undefined;
  // mutant: troubled-refresh-deletes
  const isRefresh = (): boolean => isWhole && fetch.own === undefined && hasUsablePage(ports, fetch);
  // A program that dies before its first byte may not even name a type.
  const typed =
    !fields.has("content-type") && isRefresh() ? Fields.from([...fields, ["content-type", "text/html"]]) : fields;
  if (!hasPageLifetime({ status: wholeStatus(status), fields: typed, bornAt }, policy, url)) return undefined;
  const patience = millis(isRefresh() ? REFRESH_MILLIS : SHARD_LIMITS.contentMillis);
  const mayGather = body.kind === "stream" && (body.length ?? 0) <= READ_BYTES;
  return Promise.resolve<Gathered>(mayGather ? gathered(body, READ_BYTES, patience, ports.after) : body).then(
    (body) => {
      const text = textOf(ports, body, fields);
      const isPage = text !== undefined && TAG.test(text);
      const isMeant = (): boolean =>
        text !== undefined && !hasUsablePage(ports, fetch, toMillis(policy.staleIfErrorSeconds));
      const isTroubled = body.kind === "stream" ? body.stoppedBy === "time" : !isPage && !isMeant();
      if (body.stoppedBy === "failure" || (isTroubled && isRefresh())) {
        discard(body);
        return ORIGIN_FAILURES.pageBroken;
      }
      if (isPage && !hasFormToken(text, fetch.route) && !hasNonceInMeta(text)) return { ...answer, body };
      return { ...answer, body, fields: Fields.from([...fields, [FORM_TOKEN_FIELD, "?1"]]) };
    },
  );
}

/** Undefined if the body is not all there, or cannot be decoded. */
function textOf(ports: FetchPorts, body: Body, fields: Fields): string | undefined {
  if (body.kind === "stream") return undefined;
  return body.kind === "none" || body.bytes.length === 0
    ? ""
    : ports.textOf?.(body.bytes, fields.get("content-encoding"));
}
