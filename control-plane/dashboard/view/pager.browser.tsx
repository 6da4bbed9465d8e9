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
  // A disabled button would lose the focus, so it is only marked as disabled.
  return (
    <div class="buttons pager">
      <button
        type="button"
        aria-disabled={isNewest}
        onClick={() => controls.dispatch({ kind: "paged", older: { [list]: undefined } })}
      >
        Newest
      </button>
      <button
        type="button"
        aria-disabled={cursor === undefined}
        onClick={() => cursor !== undefined && controls.showOlder(list, cursor)}
      >
        Older
      </button>
    </div>
  );
}
