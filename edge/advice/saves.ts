// What one write shows about where editors save. Edges count it in the list `saves`, and editors.ts turns that into
// advice. In doubt a member's write is a save: a needless purge costs a fetch, and a missing one leaves old pages.

import { isEventStream } from "../../config/runtime/http/event-stream.ts";
import { partsOfUrl } from "../../config/runtime/url/normal-url.ts";
import { type CompletedRequest, isEdit, isWrite, namesNoEdit, senderKindOf } from "../request/edits.ts";
import { senderPathOf, updatesItsPage } from "./hazards.ts";
import { withoutQuery } from "./miss.ts";
import { firstFolderOf } from "./patterns.ts";

/**
 * `save`: a member writes here. `public`: a guest does, or it is a login, a cart or an event stream, such as a chat's.
 * `no-save`: a guest comments on this page. `outside`: the write came from a page in another folder. `announced`: the
 * origin purges. Release 0.15 reports some saves as `item-save`, and both guests and members' scripts as `no-save`.
 */
const SAVE_KINDS = ["save", "item-save", "public", "no-save", "outside", "announced"] as const;

export interface Save {
  readonly kind: (typeof SAVE_KINDS)[number];
  /** Without a query. */
  readonly url: string;
  /** The name of the route that has taken a `save`, or has purged for it. Releases up to 0.16 do not report it. */
  readonly route?: string;
}

/** In the list, a cause with this prefix names such a route. */
export const SAVING_ROUTE = "@";

/** The writes that the list has counted for a URL. */
export function savesAt(url: string, causes: readonly string[]): Save[] {
  const routes = causes.flatMap((cause) => (cause.startsWith(SAVING_ROUTE) ? cause.slice(SAVING_ROUTE.length) : []));
  return SAVE_KINDS.filter((kind) => causes.includes(kind)).flatMap((kind): Save[] =>
    kind === "save" && routes.length > 0 ? routes.map((route) => ({ kind, url, route })) : [{ kind, url }],
  );
}

/** Where members change what only they see. */
const OWN_DATA = /\/_?(?:orders?|wishlist|(?:my-?)?accounts?|profile|me|preferences|password|o?auth2?)(?:[/.]|$)/i;

/** Whether a URL is named like a login, a cart or a member's own data. */
export const namesNoSave = (url: string): boolean => namesNoEdit(url) || OWN_DATA.test(partsOfUrl(url).path);

/** Drupal's scripts send POSTs while members only read. Advice for any folder but these could cover such a POST. */
function isNoSaveOfDrupal({ url, response }: CompletedRequest): boolean {
  const { path } = partsOfUrl(url);
  const isDrupal = response.get("x-generator")?.startsWith("Drupal") || /\/history\/\d+\/read$/.test(path);
  return isDrupal && !/^\/(?:admin|node|comment|block|media|taxonomy)\//.test(path);
}

/** What a request shows; nothing unless it is a write. */
export function saveKindsOf(completed: CompletedRequest): Save["kind"][] {
  const { method, url, status, response } = completed;
  if (!isWrite(completed)) return [];
  if (response.has("x-cache-invalidate")) return ["announced"];
  if (namesNoSave(withoutQuery(url)) || isEventStream(response.get("content-type"))) return ["public"];
  if (isNoSaveOfDrupal(completed)) return [];
  const folder = firstFolderOf(partsOfUrl(url).path);
  // A save at the top level stands for the whole site. A search or a call of /graphql is too little for that.
  if (namesNoEdit(url) || (folder === "" && method === "POST" && [200, 204].includes(status))) return [];
  const from = senderPathOf(completed);
  const place = from === undefined || firstFolderOf(from) === folder ? [] : (["outside"] as const);
  if (senderKindOf(completed) !== "guest") return isEdit(completed) ? ["save", ...place] : [];
  // A form that comes back to a guest may be the login of the script at which editors save.
  if (status === 200 && /html/i.test(response.get("content-type") ?? "")) return [];
  return [updatesItsPage(completed) && !response.has("set-cookie") ? "no-save" : "public", ...place];
}
