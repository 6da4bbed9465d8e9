// The actions available to views. A view receives only the page's state and these controls, and never calls the API
// itself.

import type { OpenQuestion } from "./questions.ts";
import type { Choices } from "./site.ts";
import type { Action } from "./state.ts";
import type { TailFilters } from "./tail.ts";

export interface PageControls {
  /** Changes the page's state without calling the API. */
  dispatch(action: Action): void;
  /** Signs in with a token, or with a link that contains one. */
  signIn(text: string): void;
  signOut(): void;
  /** Does what the question asked about. */
  confirm(question: OpenQuestion): void;
  /** Submits the purge form, unless it is empty. A broad purge is confirmed first. */
  purge(): void;
  dryRun(): void;
  /** Changes display choices, such as the period or the sort order. */
  choose(choice: Partial<Choices>): void;
  /**
   * Opens the dialog that explains the URL or path `text`, for a visitor in the place `from`. An empty text closes the
   * dialog.
   */
  lookUp(text: string, from?: string): void;
  /** Purges the URL that is open in the dialog. A prefix is confirmed first. */
  purgeOpened(): void;
  /** Reloads the receipt or the request shown in the dialog. */
  readOpened(): void;
  /** Fetches the open receipt again, and saves it as a file. */
  downloadReceipt(): void;
  closeDialog(): void;
  /** Starts the live tail with these filters, until `pause`. */
  listen(filters: TailFilters): void;
  pause(): void;
}
