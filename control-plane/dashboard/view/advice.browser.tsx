// The advisor's advice, in the words of `meridian top`. Paths and names in it come from clients and origins: they are
// shown as text and never as markup.

import { Fragment, type JSX } from "preact";
import { adviceHeading, gainAndRisk, withheldLine } from "../../../config/runtime/explain/advice.ts";
import type { Advice, WithheldAdvice } from "../../../config/runtime/explain/advice-schema.ts";
import { prose } from "./prose.browser.tsx";

export function adviceList(all: readonly Advice[]): JSX.Element {
  return (
    <ul class="advice-list">
      {all.map((advice) => (
        <li key={adviceHeading(advice)}>
          <strong>{prose(adviceHeading(advice))}</strong>
          {advice.steps.map(({ text, lines }) => (
            <Fragment key={text}>
              <p>{prose(text)}</p>
              {lines.length > 0 && <code class="setting">{lines.join("\n")}</code>}
            </Fragment>
          ))}
          {gainAndRisk(advice).map((text) => (
            <p key={text}>{prose(text)}</p>
          ))}
        </li>
      ))}
    </ul>
  );
}

/** A list with an item for each reason why misses get no advice. */
export const withheldList = (all: readonly WithheldAdvice[]): JSX.Element => (
  <ul class="advice-list">
    {all.map((one) => (
      <li key={one.reason}>{prose(withheldLine(one))}</li>
    ))}
  </ul>
);
