// The whole page: the sign-in card, or the header and one view. Views are functions of the state. The page is redrawn
// every two seconds, and Preact's diff preserves focus, scroll position and half-typed text. A new view needs a name in
// ../views.ts and a case here; test/scenario/dashboard-views.test.ts then checks its accessibility.

import type { JSX } from "preact";
import type { PageControls } from "../controls.ts";
import { wordingOf } from "../questions.ts";
import { isLimitedIn, type PageState, trafficIn } from "../state.ts";
import { accessView } from "./access.browser.tsx";
import { cachingView } from "./caching.browser.tsx";
import { button, Modal, submitted } from "./fields.browser.tsx";
import { header, wordmark } from "./header.browser.tsx";
import { cachesPanel } from "./network/caches.browser.tsx";
import { mapPanel } from "./network/map.browser.tsx";
import { originsPanel } from "./network/origins.browser.tsx";
import { regionsPanel } from "./network/regions.browser.tsx";
import { shardsPanel } from "./network/shards.browser.tsx";
import { versionsPanel } from "./network/versions.browser.tsx";
import { purgeFormPanel } from "./purges/purge-form.browser.tsx";
import { purgeListPanel } from "./purges/purge-list.browser.tsx";
import { receiptDialog } from "./purges/receipt.browser.tsx";
import { requestDialog } from "./request.browser.tsx";
import { errorsPanel, tailPanel } from "./requests.browser.tsx";
import { countriesPanel } from "./site/countries.browser.tsx";
import { endingsPanel } from "./site/endings.browser.tsx";
import { figuresPanel } from "./site/figures.browser.tsx";
import { routeCostsPanel } from "./site/route-costs.browser.tsx";
import { summaryPanel } from "./site/summary.browser.tsx";
import { urlDialog } from "./site/url.browser.tsx";
import { urlsPanel } from "./site/urls.browser.tsx";
import { failure, verdict } from "./verdict.browser.tsx";

const CHECKING = (
  <main key="checking" class="sign-in" aria-busy="true">
    <p class="muted">Signing in.</p>
  </main>
);

export function page(state: PageState, controls: PageControls): JSX.Element {
  if (state.session.kind === "checking") return CHECKING;
  if (state.session.kind === "signed-out") return signIn(state.session.message, controls);
  return (
    <div class={`page ${state.connection.kind === "lost" ? "stale" : ""}`}>
      {header(state, controls)}
      <main aria-busy={state.regions ? "false" : "true"}>
        {state.address.view === "site" && summaryPanel(state, controls)}
        {verdict(state)}
        {failure(state, controls)}
        <div key={state.address.view} class={`view view-${state.address.view}`}>
          {view(state, controls)}
        </div>
      </main>
      {urlDialog(state, controls)}
      {receiptDialog(state, controls)}
      {requestDialog(state, controls)}
      {questionDialog(state, controls)}
    </div>
  );
}

function view(state: PageState, controls: PageControls): readonly (JSX.Element | false)[] {
  switch (state.address.view) {
    case "site":
      if (isLimitedIn(state)) return [urlsPanel(state, controls)];
      return [
        endingsPanel(trafficIn(state)),
        urlsPanel(state, controls),
        figuresPanel(trafficIn(state)),
        routeCostsPanel(state),
        countriesPanel(state, controls),
        mapPanel(state),
      ];
    case "caching":
      return cachingView(state);
    case "requests":
      return [errorsPanel(state), tailPanel(state, controls)];
    case "purges":
      return [purgeFormPanel(state, controls), purgeListPanel(state, controls)];
    case "network":
      if (isLimitedIn(state)) return [regionsPanel(state, controls)];
      return [
        mapPanel(state),
        originsPanel(state),
        versionsPanel(state),
        regionsPanel(state, controls),
        cachesPanel(state, controls),
        shardsPanel(state),
      ];
    case "access":
      return accessView(state, controls);
  }
}

/** Browsers obey `autofocus` only once for each page, and the card returns after a wrong token. */
const focus = (input: HTMLInputElement | null): void => input?.focus();

/**
 * The card that asks for a token, and says where it is stored. The field is a password field so that it is neither
 * shown nor suggested. `message` says why a new token is needed.
 */
function signIn(message: string | undefined, controls: PageControls): JSX.Element {
  const submit = submitted((values) => controls.signIn(`${values.get("token")}`.trim()));
  return (
    <main class="sign-in">
      <form class="panel" onSubmit={submit}>
        <h1>{wordmark()}</h1>
        <label for="token">API token</label>
        <input
          id="token"
          name="token"
          type="password"
          required
          autocomplete="off"
          spellcheck={false}
          ref={focus}
          aria-describedby="token-help"
          aria-invalid={message ? "true" : undefined}
        />
        <p class="error" role="status">
          {message}
        </p>
        <button class="primary" type="submit">
          Open dashboard
        </button>
        <p id="token-help" class="muted">
          {"Stored in this tab only. For a local run the token is in "}
          <code>.meridian/token</code>
          {", and "}
          <code>npx meridian up</code>
          {" prints a link that you can paste here."}
        </p>
      </form>
    </main>
  );
}

// Asks for confirmation of an action that affects many clients (../questions.ts). The safe answer comes first and has the focus.

function questionDialog(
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
            {button("Cancel", close)}
            {button(yes, () => agree(close), "primary")}
          </div>
        </>
      )}
    </Modal>
  );
}
