// Classifies a POST, PUT or the like, to find the URLs at which editors save. Edges count the results in the list
// `saves`, and editors.ts turns that into advice. In doubt, a logged-in user's (member's) write counts as a save: a
// needless purge costs a fetch, but a missing one leaves old pages.

import { isEventStream } from "../../config/runtime/http/event-stream.ts";
import { partsOfUrl } from "../../config/runtime/url/normal-url.ts";
import { type CompletedRequest, isEdit, isWrite, namesNoEdit, senderKindOf } from "../request/edits.ts";
import { senderPathOf, updatesItsPage } from "./hazards.ts";
import { withoutQuery } from "./miss.ts";
import { firstFolderOf } from "./patterns.ts";

/**
 * How a POST, PUT or the like is classified. `save`: by a logged-in user. `no-save`: a guest's form that updates its
 * own page. `public`: any other guest's write, or a login, cart or event stream. `outside`: sent from a page in another
 * folder. `announced`: the origin purges by itself. Only stored samples have `item-save`.
 */
const SAVE_KINDS = ["save", "item-save", "public", "no-save", "outside", "announced"] as const;

export interface Save {
  readonly kind: (typeof SAVE_KINDS)[number];
  /** The URL that was written to, without its query. */
  readonly url: string;
  /**
   * If `kind` is `save`: the name of the route that purged the site for the write, or else handled the write. Stored
   * samples may lack it.
   */
  readonly route?: string;
}

/** Marks a route's name, as in `@admin`. A URL's write statistics mix route names with kinds of writes. */
export const SAVING_ROUTE = "@";

/**
 * Decodes the write statistics of one URL. `causes` mixes kinds of writes, such as `save`, with route names, such as
 * `@admin`.
 */
export function savesAt(url: string, causes: readonly string[]): Save[] {
  const routes = causes.flatMap((cause) => (cause.startsWith(SAVING_ROUTE) ? cause.slice(SAVING_ROUTE.length) : []));
  return SAVE_KINDS.filter((kind) => causes.includes(kind)).flatMap((kind): Save[] =>
    kind === "save" && routes.length > 0 ? routes.map((route) => ({ kind, url, route })) : [{ kind, url }],
  );
}

/** Matches paths at which logged-in users change only their own data, such as `/profile`. */
const OWN_DATA = /\/_?(?:orders?|wishlist|(?:my-?)?accounts?|profile|me|preferences|password|o?auth2?)(?:[/.]|$)/i;

/** Whether a URL looks like a login, a cart or a user's profile. */
export const namesNoSave = (url: string): boolean => namesNoEdit(url) || OWN_DATA.test(partsOfUrl(url).path);

/**
 * Whether a write goes to a Drupal site, outside folders such as `/admin/`. Such a write must not purge: Drupal's
 * scripts send POSTs on mere page views.
 */
function isNoSaveOfDrupal({ url, response }: CompletedRequest): boolean {
  const { path } = partsOfUrl(url);
  const isDrupal = response.get("x-generator")?.startsWith("Drupal") || /\/history\/\d+\/read$/.test(path);
  return isDrupal && !/^\/(?:admin|node|comment|block|media|taxonomy)\//.test(path);
}

/** Classifies a POST, PUT or the like, for example as an editor's `save`. Empty for other requests. */
export function saveKindsOf(completed: CompletedRequest): Save["kind"][] {
  const { method, url, status, response } = completed;
  if (!isWrite(completed)) return [];
  if (response.has("x-cache-invalidate")) return ["announced"];
  if (namesNoSave(withoutQuery(url)) || isEventStream(response.get("content-type"))) return ["public"];
  if (isNoSaveOfDrupal(completed)) return [];
  const folder = firstFolderOf(partsOfUrl(url).path);
  // Ignore a top-level POST that may be a search or a call of /graphql. Counted as a save, it would lead to advice that
  // every write purges the site.
  if (namesNoEdit(url) || (folder === "" && method === "POST" && [200, 204].includes(status))) return [];
  const from = senderPathOf(completed);
  const place = from === undefined || firstFolderOf(from) === folder ? [] : (["outside"] as const);
  if (senderKindOf(completed) !== "guest") return isEdit(completed) ? ["save", ...place] : [];
  // HTML in response to a guest may be the login form of the URL at which editors save. Do not mark that URL as public.
  if (status === 200 && /html/i.test(response.get("content-type") ?? "")) return [];
  return [updatesItsPage(completed) && !response.has("set-cookie") ? "no-save" : "public", ...place];
}
