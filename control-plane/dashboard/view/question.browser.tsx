// Asks for confirmation of an action that affects all clients. The safe answer comes first and has the focus.

import type { JSX } from "preact";
import type { PageControls } from "../controls.ts";
import type { OpenQuestion, PageState } from "../state.ts";
import { Modal } from "./fields.browser.tsx";

interface Wording {
  readonly title: string;
  readonly text: string;
  readonly yes: string;
}

function wordingOf(question: OpenQuestion): Wording {
  switch (question.kind) {
    case "drain":
      return {
        title: `Drain ${question.region}?`,
        text:
          "New requests go to the next nearest region. If a route's residency allows no other region, its clients get errors. " +
          "The drained region keeps its stored responses, and purges still apply to it.",
        yes: "Drain",
      };
    case "undrain":
      return { title: `Undrain ${question.region}?`, text: "It serves its clients again at once.", yes: "Undrain" };
    case "purge-everything":
      return {
        title: "Purge everything?",
        text: "All stored responses in every region are invalidated. The origin serves every request until the caches are warm.",
        yes: "Purge everything",
      };
  }
}

export function questionDialog({ question }: PageState, controls: PageControls): JSX.Element | false {
  if (question === undefined) return false;
  const { title, text, yes } = wordingOf(question);
  const agree = (close: () => void): void => {
    // The dialog closes first, so that the focus returns to its button before the action changes that button's label.
    close();
    if (question.kind === "purge-everything") controls.purge();
    else controls.setDrained(question.region, question.kind === "drain");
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
