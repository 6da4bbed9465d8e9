// Translates entity tags between a client and the tiers, so that the origin gets back exactly the tag that it sent.
// **Decided: only the edge marks the tag of a compressed response.** Shards store and exchange it as `W/"v1"`, with a
// note that it was strong (compression.ts). So entries and nodes of every release work together, also after a rollback.

import { marked, unmarked } from "../../config/runtime/marked-tag.ts";
import { plainFacts } from "./compression.ts";
import { isWeak, tagsIn } from "./entity-tag.ts";
import { Fields } from "./fields.ts";

const CONDITIONS = ["if-match", "if-none-match", "if-range", "if"];

/** A client's fields with the origin's tags in their conditions. */
export function withOriginTags(request: Fields): Fields {
  let fields = request;
  for (const name of CONDITIONS) {
    const value = request.get(name);
    if (value === undefined || unmarked(value) === value) continue;
    fields = Fields.from(fields);
    fields.set(name, unmarked(value));
    // The client has other bytes than the origin's tag names, so it gets the whole body (RFC 9110 section 13.1.5).
    if (name === "if-range" || name === "if-match") for (const part of ["range", "if-range"]) fields.delete(part);
  }
  return fields;
}

/** The `ETag` for the client that has sent `request`; undefined if the response has none. */
export function tagForClient(
  { status, fields }: { readonly status: number; readonly fields: Fields },
  request: Fields,
): string | undefined {
  const given = fields.get("etag");
  if (given === undefined) return undefined;
  const tag = isWeak(given) && plainFacts(fields)?.strong ? marked(given.slice(2)) : given;
  if (status !== 304) return tag;
  // The client's cache finds its copy by this tag (RFC 9111 section 4.3.4). That copy may have another coding.
  const held = tagsIn(request.get("if-none-match") ?? "");
  return held.includes(tag) ? tag : (held.find((one) => unmarked(one) === unmarked(tag)) ?? tag);
}
