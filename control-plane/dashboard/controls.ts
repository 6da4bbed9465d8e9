// The actions available to views. A view receives only the page's state and these controls, and never calls the API
// itself.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Choices } from "./site.ts";
import type { Action } from "./state.ts";

export interface PageControls {
  /** Changes the page's state without calling the API. */
  dispatch(action: Action): void;
  signIn(token: string): void;
  signOut(): void;
  setDrained(region: RegionId, drained: boolean): void;
  /** Submits the purge form, unless it is empty. */
  purge(): void;
  dryRun(): void;
  /** Changes display choices, such as the period or the sort order. */
  choose(choice: Partial<Choices>): void;
  /**
   * Opens the dialog that explains the URL or path `text`, for a visitor in the place `from`. An empty text closes the
   * dialog.
   */
  lookUp(text: string, from?: string): void;
  /** Purges the URL that is open in the dialog. */
  purgeOpened(): void;
  /** Reloads the purge receipt shown in the dialog. */
  readReceipt(): void;
  /** Fetches the open receipt again, and saves it as a file. */
  downloadReceipt(): void;
  closeReceipt(): void;
  /** Starts the live tail with the current filters, until `pause`. */
  listen(): void;
  pause(): void;
}
