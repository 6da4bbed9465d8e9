// The `reason` of a purge that follows an editor's save: the request's method and URL, as in `POST https://a.example/b`.
// A visitor chose both, and every hub stores them. So the URL has no query and no secrets, and the text is short.
// A limited token may see a purge without being allowed to read that URL, for example through `invalidationHosts`.

import { MASK, maskedUrl } from "../../config/runtime/metrics/masked-url.ts";

const SAVE_REASON_CHARACTERS = 200;

/** Names a save by its method and its normalized URL. */
export function saveReason(method: string, url: string): string {
  const reason = `${method} ${maskedUrl(url.replace(/\?.*/s, ""))}`;
  return reason.length > SAVE_REASON_CHARACTERS ? reason.slice(0, SAVE_REASON_CHARACTERS - 1) + MASK : reason;
}

/** The URL that a purge's reason names, if a save caused it. Its requester is then a route, or `*` for several. */
export const savedUrlOf = ({ by, reason }: { readonly by: string; readonly reason?: string }): string | undefined =>
  /^(?:route:|\*$)/.test(by) ? reason?.slice(reason.indexOf(" ") + 1) : undefined;
