// Which requests count for a refill (config/runtime/metrics/popular-urls.ts). A refill fetches URLs without any visitor,
// so a request counts only if its response was a page or a file that a cache may share. A link that works once, a
// logout and a private page are therefore never fetched again.

import {
  POPULAR_TAGS,
  POPULAR_URL_CHARACTERS,
  type PopularUrl,
  tagCode,
} from "../../config/runtime/metrics/popular-urls.ts";
import { ownCopy } from "../../config/runtime/own-copy.ts";
import { pathStart } from "../../config/runtime/spelling/normal-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { isCollapsedAtEdge } from "../http/cache-status.ts";
import type { Fields } from "../http/fields.ts";
import { isImmutable } from "../http/immutable.ts";
import { tagsOf } from "../http/tags.ts";
import { ownNames, varyOf } from "../http/vary.ts";
import { keyOfAdmitted } from "../request/cache-key.ts";
import type { RecordedResponse, RequestRecord } from "./record.ts";

const FROM_STORE: ReadonlySet<string> = new Set(["hit", "stale", "revalidated", "partial"]);
/** In `Cache-Status`: the response was stored, shared without objection, or a visitor's own but cacheable. */
const CACHEABLE = /;stored\b|;detail=(?:scout|compared)\b|^(?!.*;detail=).*;collapsed\b/;
/** The selecting fields that a prefetch sends as browsers do. */
const NEGOTIATED: ReadonlySet<string> = new Set(["accept", "accept-encoding", "accept-language"]);
const MEDIA_TYPE = /^[\w.+-]{1,32}\/[\w.+-]{1,80}(?=\s*(?:;|$))/;

/** What a request adds to the popular URLs, if it stands for this many; undefined if a refill must not repeat it. */
export function popularUrlOf({ request, response }: RequestRecord, requests: number): PopularUrl | undefined {
  const { admitted, received } = request;
  const { given, status } = response;
  if (admitted.kind === "refused" || admitted.handling !== "lookup" || admitted.content !== undefined) return undefined;
  if (given === undefined || ![200, 206, 304].includes(status) || !isCacheable(response)) return undefined;
  const { route, place } = admitted;
  const selecting = selectingNames(route);
  // A refill would fetch another variant, such as the page instead of a router's data.
  if (selecting.some((name) => !NEGOTIATED.has(name) && received.fields.has(name))) return undefined;
  const url = admitted.url.slice(0, pathStart(admitted.url)) + keyOfAdmitted(admitted, received.fields).forwardPath;
  if (url.length > POPULAR_URL_CHARACTERS || /[^!-~]/.test(url)) return undefined;
  const { fields } = given;
  return {
    url: ownCopy(url),
    country: route.key.country ? place.country : undefined,
    requests,
    tags: tagsOf(fields).slice(0, POPULAR_TAGS).map(tagCode).join("") || undefined,
    type: status === 200 && !selecting.includes("accept") ? typeForAll(fields) : undefined,
    isImmutable: isImmutable({ status, fields }) || undefined,
  };
}

function isCacheable({ answered, given }: RecordedResponse): boolean {
  if (FROM_STORE.has(answered?.outcome ?? "")) return true;
  const members = given?.facts?.cacheStatus ?? [];
  return CACHEABLE.test(members.at(isCollapsedAtEdge(members) ? -2 : -1) ?? "");
}

const selectingNames = (route: Route): string[] => [
  ...ownNames(route),
  ...route.key.headers.map((name) => name.toLowerCase()),
];

function typeForAll(fields: Fields): string | undefined {
  const vary = varyOf(fields);
  if (vary.kind === "fields" && vary.names.includes("accept")) return undefined;
  return MEDIA_TYPE.exec(fields.get("content-type") ?? "")?.[0].toLowerCase();
}
