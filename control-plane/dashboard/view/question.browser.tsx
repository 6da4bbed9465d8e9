// Asks for confirmation of an action that affects many clients (../questions.ts). The safe answer comes first and has the focus.

import type { JSX } from "preact";
import type { PageControls } from "../controls.ts";
import { wordingOf } from "../questions.ts";
import type { PageState } from "../state.ts";
import { Modal } from "./fields.browser.tsx";

export function questionDialog(
  { question, regions = [], lostRegions }: PageState,
  controls: PageControls,
): JSX.Element | false {
  if (question === undefined) return false;
  const { title, text, yes } = wordingOf(question, regions, lostRegions);
  const agree = (close: () => void): void => {
    // The dialog closes first, so that the focus returns to its button before the action changes that button's label.
    close();
    controls.confirm(question);
  };
  return (
    <Modal id="question" title={title} onClose={() => controls.dispatch({ kind: "question-closed" })}>
      {(close) => (
        <>
          <p id="question-text">{text}</p>
          <div class="buttons">
            <button type="button" onClick={close}>
              Cancel
            </button>
            <button type="button" class="primary" onClick={() => agree(close)}>
              {yes}
            </button>
          </div>
        </>
      )}
    </Modal>
  );
}
