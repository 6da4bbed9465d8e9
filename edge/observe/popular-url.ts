// Which requests count for a refill (config/runtime/metrics/popular-urls.ts). A refill fetches URLs without any visitor,
// so a request counts only if its response was a page or a file that a cache may share. A link that works once, a
// logout and a private page are therefore never fetched again. The count names the visitor's route and variant.

import {
  gone,
  POPULAR_TAGS,
  POPULAR_URL_CHARACTERS,
  type PopularUrl,
  tagCode,
} from "../../config/runtime/metrics/popular-urls.ts";
import type { TopCounts } from "../../config/runtime/metrics/tops.ts";
import { ownCopy } from "../../config/runtime/own-copy.ts";
import { pathStart } from "../../config/runtime/spelling/normal-url.ts";
import { isCollapsedAtEdge } from "../http/cache-status.ts";
import type { Fields } from "../http/fields.ts";
import { isImmutable } from "../http/immutable.ts";
import { keyOfAdmitted } from "../request/cache-key.ts";
import { purgeTagsOf } from "../request/purge-tags.ts";
import { repeatableVariant, selectingIn } from "../request/repeatable.ts";
import { holdsFile } from "../request/static-files.ts";
import { wholeStatus } from "../sharing/outline.ts";
import type { RecordedResponse, RequestRecord } from "./record.ts";

const FROM_STORE: ReadonlySet<string> = new Set(["hit", "stale", "revalidated", "partial"]);
/** In `Cache-Status`: the response was stored, shared without objection, or a visitor's own but cacheable. */
const CACHEABLE = /;stored\b|;detail=(?:scout|compared)\b|^(?!.*;detail=).*;collapsed\b/;
const STORED = /;stored\b/;
const SHARED = { isShared: true } as const;
/** Answers for a page that is missing or has moved for good. */
const GONE: ReadonlySet<number> = new Set([301, 308, 404, 410]);
const MEDIA_TYPE = /^[\w.+-]{1,32}\/[\w.+-]{1,80}(?=\s*(?:;|$))/;

/**
 * What a request adds to the popular URLs, if it stands for this many; undefined if a refill must not or cannot repeat
 * it. Only a shared response shows that a page is gone: a visitor's own may depend on anything that the visitor sent.
 */
export function popularUrlOf({ request, response }: RequestRecord, requests: number): PopularUrl | undefined {
  const { admitted, received } = request;
  const { given, status } = response;
  if (admitted.kind === "refused" || admitted.handling !== "lookup" || admitted.content !== undefined) return undefined;
  const isGone = GONE.has(status) && isFromStoreOr(STORED, response);
  const isPage = [200, 206, 304].includes(status) && isFromStoreOr(CACHEABLE, response);
  if (given === undefined || !(isPage || isGone)) return undefined;
  const { route, place } = admitted;
  const { fields } = given;
  const variant = repeatableVariant(admitted, received.fields, fields);
  if (variant === undefined) return undefined;
  const url = admitted.url.slice(0, pathStart(admitted.url)) + keyOfAdmitted(admitted, received.fields).forwardPath;
  if (url.length > POPULAR_URL_CHARACTERS || /[^!-~]/.test(url)) return undefined;
  const entry = {
    url: ownCopy(url),
    country: route.key.country ? place.country : undefined,
    route: route.match.when && route.name,
    variant: ownCopy(variant),
  };
  if (isGone) return gone(entry);
  return {
    ...entry,
    requests,
    tags:
      purgeTagsOf(url, { status: wholeStatus(status), fields })
        .slice(0, POPULAR_TAGS)
        .map(tagCode)
        .join("") || undefined,
    type: status === 200 && !selectingIn(route, fields).includes("accept") ? mediaType(fields) : undefined,
    isImmutable: isImmutable({ status, fields }) || undefined,
  };
}

/**
 * Whether a response was for all visitors, as a part of its counts. A first visit gets a response of its own, and a
 * route's lifetime for pages also covers links that work once. So a page must then have its lifetime from the origin.
 */
export function sharingOf({ response }: RequestRecord): Pick<TopCounts, "isShared"> {
  if (response.status >= 400 || !isFromStoreOr(CACHEABLE, response)) return {};
  if (isFromStoreOr(STORED, response)) return SHARED;
  const [status, fields] = [response.status, response.given?.fields];
  return fields && (holdsFile({ status, fields }) || /max-?age=0*[1-9]/i.test(fields.get("cache-control") ?? ""))
    ? SHARED
    : {};
}

/** Whether the store has answered, or the region's member of `Cache-Status` matches. */
function isFromStoreOr(member: RegExp, { answered, given }: RecordedResponse): boolean {
  if (FROM_STORE.has(answered?.outcome ?? "")) return true;
  const members = given?.facts?.cacheStatus ?? [];
  return member.test(members.at(isCollapsedAtEdge(members) ? -2 : -1) ?? "");
}

const mediaType = (fields: Fields): string | undefined =>
  MEDIA_TYPE.exec(fields.get("content-type") ?? "")?.[0].toLowerCase();
