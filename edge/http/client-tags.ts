// Translates entity tags between a client and the tiers, so that the origin gets back exactly the tag that it sent.
// **Decided: only the edge marks the tag of a compressed response.** Shards store and exchange it as `W/"v1"`, with a
// note that it was strong (compression.ts). So entries and nodes of every release work together, also after a rollback.
// **Decided: a tag that the platform may weaken is marked, but stays strong.** The zone's settings decide what it compresses.
// A tag that returns strong shows that the client has the origin's bytes, so its download can be resumed.

import { marked, markedStrong, unmarked } from "../../config/runtime/http/marked-tag.ts";
import { acceptedForm } from "./accept-encoding.ts";
import { listsDirective } from "./cache-control.ts";
import { isCompressible, plainMeta } from "./compression.ts";
import { isWeak, tagsIn } from "./entity-tag.ts";
import { HeadersList } from "./headers-list.ts";

const CONDITIONS = ["if-match", "if-none-match", "if-range", "if"];
/** The shortest body that the platform compresses (Cloudflare, "Content compression"). */
const PLATFORM_COMPRESSES_FROM_BYTES = 48;

/** A client's headers with the origin's tags in their conditions. */
export function withOriginTags(request: HeadersList): HeadersList {
  let headers = request;
  for (const name of CONDITIONS) {
    const value = request.get(name);
    if (value === undefined || unmarked(value) === value) continue;
    headers = HeadersList.from(headers);
    headers.set(name, unmarked(value));
    if (!tagsIn(value).some(isWeak)) continue;
    // The client has other bytes than the origin's tag names, so it gets the whole body (RFC 9110 section 13.1.5).
    if (name === "if-range" || name === "if-match") for (const part of ["range", "if-range"]) headers.delete(part);
  }
  return headers;
}

/** The `ETag` for the client that has sent `request`; undefined if the response has none. */
export function tagForClient(
  { status, headers }: { readonly status: number; readonly headers: HeadersList },
  request: HeadersList,
): string | undefined {
  const given = headers.get("etag");
  if (given === undefined) return undefined;
  const tag = isWeak(given) && plainMeta(headers)?.strong ? marked(given.slice(2)) : given;
  if (status !== 304 && status !== 206) return tag;
  // The client's cache finds its copy by the tag in its condition (RFC 9111 section 4.3.4). That copy may have another
  // encoding. A part must also have the tag of the download that it continues (section 3.4).
  const condition =
    status === 304 ? request.get("if-none-match") : (request.get("if-range") ?? request.get("if-match"));
  const held = tagsIn(condition ?? "");
  return held.includes(tag) ? tag : (held.find((one) => unmarked(one) === unmarked(tag)) ?? tag);
}

/** Marks the strong tag in a response's final `headers` if the platform may compress its body, or compress it anew. */
export function markForPlatform(headers: HeadersList, status: number, request: HeadersList): void {
  const tag = headers.get("etag");
  if (status !== 200 || !tag?.startsWith('"') || acceptedForm(request.get("accept-encoding") ?? "") === "") return;
  if (!isCompressible(headers.get("content-type")) || listsDirective(headers, "no-transform")) return;
  if (Number(headers.get("content-length")) < PLATFORM_COMPRESSES_FROM_BYTES) return;
  headers.set("etag", markedStrong(tag));
}
