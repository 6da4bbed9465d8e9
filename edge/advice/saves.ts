// What one write shows about where editors save. Edges count it in the list `saves`, and editors.ts turns that into
// advice. In doubt a write is no save, because the advice names only paths where editors were seen at work.

import { partsOfUrl } from "../../config/runtime/spelling/normal-url.ts";
import { type AnsweredRequest, isEdit, isWrite, namesNoEdit, senderKindOf } from "../request/edits.ts";
import { isIdLike, segmentsOf } from "./patterns.ts";

/**
 * `save`: an editor saves here. `item-save`: the same, and the path's last name is that of the saved item. `no-save`: a
 * guest writes here, or a member's script sends something else, such as a heartbeat. `announced`: the origin purges.
 */
export const SAVE_KINDS = ["save", "item-save", "no-save", "announced"] as const;

export interface Save {
  readonly kind: (typeof SAVE_KINDS)[number];
  /** Without a query. */
  readonly url: string;
}

/** Words for a save, also in `post.update` and `savePage`. */
export const SAVE_VERB = /(?:^|[._-])(?:save|edit|update|publish|create|delete)(?![a-z])/;
/** Where members change what only they see. */
const OWN_DATA = /\/_?(?:orders?|wishlist|(?:my-?)?accounts?|profile|me|preferences|password|o?auth2?)(?:[/.]|$)/i;

/** Undefined if the request shows nothing. */
export function saveKindOf(answered: AnsweredRequest): Save["kind"] | undefined {
  const { method, url, status, response } = answered;
  if (!isWrite(answered)) return undefined;
  if (response.has("x-cache-invalidate")) return "announced";
  const { path } = partsOfUrl(url);
  if (namesNoEdit(url) || OWN_DATA.test(path)) return undefined;
  const replaces = ["PUT", "PATCH", "DELETE"].includes(method);
  // A form that comes back shows a preview, a mistake or a login.
  if (!replaces && status === 200 && /html/i.test(response.get("content-type") ?? "")) return undefined;
  const sender = senderKindOf(answered);
  if (sender === "guest") return "no-save";
  if (!isEdit(answered)) return undefined;
  const location = response.get("location") ?? "";
  const returns = status >= 300 && URL.canParse(location, url) && new URL(location, url).pathname === path;
  if (returns || replaces) return sender === "member" ? "item-save" : "save";
  if (status >= 300 || status === 201) return "save";
  const name = segmentsOf(path).at(-1) ?? "";
  return isIdLike(name) || SAVE_VERB.test(name) ? "save" : "no-save";
}
