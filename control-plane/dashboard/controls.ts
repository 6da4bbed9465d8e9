// The actions available to views. A view receives the state and these controls only: it neither calls the API nor keeps
// state, so every view is a function of the state.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Choices } from "./site.ts";
import type { Action } from "./state.ts";

export interface PageControls {
  /** Changes the page's state only. */
  dispatch(action: Action): void;
  signIn(token: string): void;
  signOut(): void;
  /** Drains or undrains the region. */
  setDrained(region: RegionId, drained: boolean): void;
  /** Submits the form, unless it is empty. */
  purge(): void;
  /** Requests a dry run of the form. */
  dryRun(): void;
  /** Changes what the site's panels show. */
  choose(choice: Partial<Choices>): void;
  /**
   * Opens the dialog that explains the URL or path `text`, for a visitor in the place `from`. An empty text closes the
   * dialog.
   */
  lookUp(text: string, from?: string): void;
  /** Purges the URL that is open in the dialog. */
  purgeOpened(): void;
  /** Requests the open receipt again. */
  readReceipt(): void;
  /** Saves the open receipt as a file, whole and current. */
  downloadReceipt(): void;
  closeReceipt(): void;
  /** Shows requests as they happen, by the current filters, until `pause`. */
  listen(): void;
  pause(): void;
}
