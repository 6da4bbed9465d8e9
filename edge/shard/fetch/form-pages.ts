// Reads each page that would get its lifetime from `ttl.pageSeconds`, and marks those with a form's token or a nonce as
// not to be shared. That setting covers pages which nobody has seen yet, and their origin never expected a cache. Only the
// tier that asks the origin reads a page. In doubt it is marked: a page that is too long or too slow stays uncached.

import { MiB, millis } from "../../../config/runtime/units.ts";
import { hasFormToken } from "../../advice/form-token.ts";
import { gathered } from "../../body/whole-body.ts";
import { Fields } from "../../http/fields.ts";
import { hasPageLifetime } from "../../http/freshness.ts";
import { hasNonceInMeta } from "../../http/nonce.ts";
import { FORM_TOKEN_FIELD } from "../../http/store.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import { wholeStatus } from "../../sharing/outline.ts";
import type { UpstreamAnswer } from "../../tier/tier.ts";
import type { Fetch, FetchPorts } from "./keep.ts";

/** The longest page that is read, as it is sent. */
const READ_BYTES = 2 * MiB;

/** The answer, once its body has been read; undefined if it need not be. Never rejects. */
export function onceRead(ports: FetchPorts, fetch: Fetch, answer: UpstreamAnswer): Promise<UpstreamAnswer> | undefined {
  const { policy, url } = fetch;
  const { status, fields, body, facts, responseAt: bornAt } = answer;
  if (facts !== undefined || body.kind === "none") return undefined;
  if (!hasPageLifetime({ status: wholeStatus(status), fields, bornAt }, policy, url)) return undefined;
  const mayGather = body.kind === "stream" && (body.length ?? 0) <= READ_BYTES;
  const whole = mayGather ? gathered(body, READ_BYTES, millis(SHARD_LIMITS.contentMillis), ports.after) : body;
  return Promise.resolve(whole).then((body) => {
    const text = body.kind === "bytes" ? ports.textOf?.(body.bytes, fields.get("content-encoding")) : undefined;
    if (text !== undefined && !hasFormToken(text) && !hasNonceInMeta(text)) return { ...answer, body };
    return { ...answer, body, fields: Fields.from([...fields, [FORM_TOKEN_FIELD, "?1"]]) };
  });
}
