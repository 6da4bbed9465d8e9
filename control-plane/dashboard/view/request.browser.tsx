// The dialog for one request: what `meridian explain ID` prints, as text that can be copied.

import type { JSX } from "preact";
import { timeIn } from "../../client/past-filters.ts";
import { tracedParts } from "../../client/past-result.ts";
import type { PageControls } from "../controls.ts";
import type { Responses } from "../responses.ts";
import type { PageState } from "../state.ts";
import type { PageTailRequest } from "../tail.ts";
import { adviceList } from "./advice.browser.tsx";
import { button, Modal } from "./fields.browser.tsx";
import { whenLoaded } from "./table.browser.tsx";

/** The dialog, if the page's address names a request. */
export function requestDialog({ address, opened, tail }: PageState, controls: PageControls): JSX.Element | false {
  if (address.request === undefined) return false;
  const listed = [...tail.requests, ...(tail.past?.kind === "value" ? tail.past.value.requests : [])];
  const row = listed.findLast(({ requestId }) => requestId === address.request);
  const text = opened.request?.kind === "value" ? textOf(opened.request.value, row) : "";
  const copy = (): void => void navigator.clipboard.writeText(text);
  return (
    <Modal id="opened" title={`Request ${address.request}`} onClose={controls.closeDialog}>
      {(close) => (
        <>
          <div id="opened-text">
            {whenLoaded(opened.request, ({ advice }) => (
              <>
                <code class="setting">{text}</code>
                {advice && adviceList(advice)}
              </>
            ))}
          </div>
          <div class="buttons">
            {button("Close", close)}
            {button("Copy", copy, "primary")}
          </div>
        </>
      )}
    </Modal>
  );
}

/** The list's `row` adds what only a search may reveal: the client. */
function textOf(traced: Responses["request"], row: PageTailRequest | undefined): string {
  const { above, columns, rows, below, remedies } = tracedParts(traced, (at) => timeIn("local", at));
  const table = [columns, ...rows];
  const widthOf = (column: number): number => Math.max(...table.map((cells) => cells[column]?.length ?? 0));
  const lines = table.map((cells) =>
    cells
      .map((cell, column) => cell.padEnd(widthOf(column)))
      .join("  ")
      .trimEnd(),
  );
  const client = [row?.client, row?.country, row?.agent].filter(Boolean).join(", ");
  const head = [`${traced.method} ${traced.url}`, `Id: ${traced.requestId}`, ...(client ? [`Client: ${client}`] : [])];
  return [...head, ...above, ...lines, ...below, ...remedies].join("\n");
}
