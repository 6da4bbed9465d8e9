// The dialog for one request: what `meridian explain ID` prints, with a button that copies it as text. If no region has
// stored the request, the dialog shows what its row in the list says.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { timeIn } from "../../client/past-filters.ts";
import { tracedParts } from "../../client/past-result.ts";
import type { PageControls } from "../controls.ts";
import type { PageProblem } from "../model.ts";
import type { Responses } from "../responses.ts";
import type { PageState } from "../state.ts";
import { type PageTailRequest, rowOf, tracedFromRow } from "../tail.ts";
import { adviceList } from "./advice.browser.tsx";
import { button, Modal } from "./fields.browser.tsx";
import { explain } from "./problem.browser.ts";
import { prose } from "./prose.browser.tsx";
import { type PageColumn, table, whenLoaded } from "./table.browser.tsx";

/** The dialog, if the page's address names a request. */
export function requestDialog({ address, opened, tail }: PageState, controls: PageControls): JSX.Element | false {
  if (address.request === undefined) return false;
  const { request } = opened;
  const row = rowOf(tail, address.request) ?? opened.row;
  const traced = request?.kind === "value" ? request.value : request && row && tracedFromRow(row);
  const details = traced && detailsOf(traced, row);
  return (
    <Modal id="request" title={`Request ${address.request}`} onClose={controls.closeDialog}>
      {(close) => (
        <>
          <div id="request-text">
            {details ? detailsView(details) : whenLoaded(request, (found) => detailsView(detailsOf(found, row)))}
            {details && request?.kind === "problem" && lackNote(request.problem)}
            {traced?.advice && adviceList(traced.advice)}
          </div>
          <div class="buttons">
            {button("Close", close)}
            {details && <Copy key={address.request} text={textOf(details)} />}
          </div>
        </>
      )}
    </Modal>
  );
}

type Details = ReturnType<typeof tracedParts> & { readonly requestId: string };

/** The list's `row` adds what only a search may reveal: the client. */
function detailsOf(traced: Responses["request"], row: PageTailRequest | undefined): Details {
  const parts = tracedParts(traced, (at) => timeIn("local", at));
  const client = [row?.client, row?.country, row?.agent].filter(Boolean).join(", ");
  const above = [`${traced.method} ${traced.url}`, ...(client ? [`Client: ${client}`] : []), ...parts.above];
  return { ...parts, above, requestId: traced.requestId };
}

function detailsView({ above, columns, rows, below, remedies }: Details): JSX.Element {
  const columnAt = (index: number): PageColumn<readonly string[]> => {
    const name = columns[index] ?? "";
    const hasSentences = index >= columns.length - 2;
    return {
      name: name.charAt(0) + name.slice(1).toLowerCase(),
      cell: (cells) => <span>{cells[index]}</span>,
      ...(hasSentences && { kind: "wide" }),
    };
  };
  const others = columns.slice(1).map((_, index) => columnAt(index + 1));
  return (
    <>
      {above.filter(Boolean).map((line, index) => (
        <p key={line} class={index === 0 ? "sentence" : "note"}>
          {line}
        </p>
      ))}
      {table({ label: "Tiers", rows, keyOf: (cells) => cells.join(), empty: "", columns: [columnAt(0), ...others] })}
      {below.filter(Boolean).map((line) => (
        <code key={line} class="setting">
          {line}
        </code>
      ))}
      {remedies.map((remedy) => (
        <p key={remedy}>{prose(remedy)}</p>
      ))}
    </>
  );
}

/** Says why the dialog has only the request's row. */
const lackNote = (problem: PageProblem): JSX.Element => (
  <p class="note">{`These details come from the list, because no others were found. ${explain(problem)}`}</p>
);

function textOf({ requestId, above, columns, rows, below, remedies }: Details): string {
  const grid = [columns, ...rows];
  const widthOf = (column: number): number => Math.max(...grid.map((cells) => cells[column]?.length ?? 0));
  const lines = grid.map((cells) =>
    cells
      .map((cell, column) => cell.padEnd(widthOf(column)))
      .join("  ")
      .trimEnd(),
  );
  return [`Id: ${requestId}`, ...above, ...lines, ...below, ...remedies].join("\n");
}

/** A button that copies `text`, and says whether it has. */
function Copy({ text }: { readonly text: string }): JSX.Element {
  const [result, setResult] = useState("");
  async function copy(): Promise<void> {
    try {
      await navigator.clipboard.writeText(text);
      setResult("Copied.");
    } catch {
      setResult("The browser does not allow copying. Select the text instead.");
    }
  }
  return (
    <>
      {button("Copy", copy, "primary")}
      <p role="status">{result}</p>
    </>
  );
}
