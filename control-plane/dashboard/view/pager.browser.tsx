// The buttons under a long list, which the API returns in pages. The newest page is refreshed; an older one stands still.

import type { JSX } from "preact";
import type { PageControls } from "../controls.ts";
import type { PagedList, PageState } from "../state.ts";

/** The buttons, if the list has more than one page. `cursor` is that of the page on display. */
export function pager(
  list: PagedList,
  cursor: string | undefined,
  { older }: PageState,
  controls: PageControls,
): JSX.Element | false {
  const isNewest = older[list] === undefined;
  if (isNewest && cursor === undefined) return false;
  const show = (page: string, { currentTarget }: Event): void => {
    controls.choose({ [list]: page });
    (currentTarget as Element).closest(".panel")?.scrollIntoView();
  };
  // A disabled button would lose the focus, so it is only marked as disabled.
  return (
    <div class="buttons pager">
      <button type="button" aria-disabled={isNewest} onClick={(event) => isNewest || show("", event)}>
        Newest
      </button>
      <button
        type="button"
        aria-disabled={cursor === undefined}
        onClick={(event) => cursor !== undefined && show(cursor, event)}
      >
        Older
      </button>
    </div>
  );
}
