// Explains how a request would be served: by which region, from what, and why.

import type { JSX } from "preact";
import { generalRemedyOf } from "../../../../config/runtime/causes.ts";
import { epochMillis } from "../../../../config/runtime/units.ts";
import type { PageControls } from "../../controls.ts";
import { formatFor, formatMillis } from "../../format.ts";
import type { PageExplanation } from "../../model.ts";
import type { ExplainForm, PageState } from "../../state.ts";
import { adviceList } from "../advice.browser.tsx";
import { explain } from "../problem.browser.ts";
import { panel, table } from "../table.browser.tsx";
import { field } from "./field.browser.tsx";

type Live = NonNullable<PageExplanation["live"]>[number];

/** The panel with the form and its answer. */
export function explainPanel({ explain: form }: PageState, controls: PageControls): JSX.Element {
  const edit = (change: Partial<Omit<ExplainForm, "answer">>) =>
    controls.dispatch({ kind: "explain-edited", edit: change });
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    controls.explain();
  };
  return panel(
    "explain",
    "Explain a URL",
    <>
      <form class="row" onSubmit={submit} noValidate>
        {field(
          { id: "explain-url", name: "URL", value: form.url, example: "https://www.example.com/", wide: true },
          (url) => edit({ url }),
        )}
        {field({ id: "explain-from", name: "Client in", value: form.from, example: "JP" }, (from) => edit({ from }))}
        <button type="submit" class="primary">
          Explain
        </button>
      </form>
      <div class="answer" role="status">
        {answer(form.answer)}
      </div>
    </>,
    "Shows which region would serve a request, and what every region has stored for it. No origin is contacted. A client's place is a country, an IP address or latitude,longitude.",
  );
}

function answer(found: ExplainForm["answer"]): JSX.Element | false {
  switch (found.kind) {
    case "none":
      return false;
    case "sending":
      return <p>Asking every region.</p>;
    case "failed":
      return <p class="error">{explain(found.problem)}</p>;
    case "found":
      return explained(found.explanation);
  }
}

function explained(found: PageExplanation): JSX.Element {
  const { regions, route, mode, shard, shield, origin, key, edgeAnswer, excluded = [] } = found;
  const [nearest] = regions;
  const next = found.live?.find(({ region }) => region === nearest?.region)?.next;
  const facts = [
    ["Next answer", next?.text],
    ["At the edge", found.edge?.text],
    ["What to do", next?.cause && generalRemedyOf(next.cause)],
    ["Route", mode === "bypass" ? `${route}, which bypasses the cache` : route],
    ["Regions, in order", regions.map(({ region, rttMillis }) => `${region} (${formatMillis(rttMillis)})`).join(", ")],
    ["Excluded", excluded.map(({ region, because }) => `${region} (${because})`).join(", ")],
    ["Shard", shard && `${shard.index} in ${shard.region}`],
    ["Shield", shield && `shard ${shield.index} in ${shield.region}`],
    ["Origin", `${origin.name}, ${origin.url}`],
    ["Cache key", key],
  ] as const;
  return (
    <>
      <p class="result-line">
        {edgeAnswer ? (
          <>
            <strong>The edge itself would answer with {edgeAnswer.status}</strong>: {edgeAnswer.text}
          </>
        ) : (
          <>
            <strong>
              {nearest ? `${nearest.region} would serve this request` : "No region may serve this request"}
            </strong>
            {nearest && `: ${nearest.reason}`}
          </>
        )}
      </p>
      <dl class="facts">
        {facts.map(
          ([name, value]) =>
            value !== undefined &&
            value !== "" && (
              <div key={name}>
                <dt>{name}</dt>
                <dd>{value}</dd>
              </div>
            ),
        )}
      </dl>
      {found.advice && adviceList(found.advice)}
      {found.live && storedTable(found.live)}
    </>
  );
}

const storedTable = (live: readonly Live[]): JSX.Element =>
  table<Live>({
    label: "What each region has stored",
    rows: live,
    keyOf: ({ region }) => region,
    empty: "No region was asked.",
    columns: [
      { name: "Region", cell: ({ region }) => region },
      { name: "Stored", cell: ({ stored, state }) => (state === "alive" ? storedText(stored) : state) },
      { name: "The next request gets", kind: "wide", cell: ({ next }) => next.text },
    ],
  });

/** The variant for the request, which is first; others do not answer it. */
function storedText([first, ...others]: Live["stored"]): string {
  if (first === undefined) return "nothing";
  const { matches, freshSeconds, tiers } = first;
  if (!matches) return `${others.length + 1} for other requests`;
  const time = formatFor(epochMillis(0), epochMillis(1000 * Math.abs(freshSeconds)));
  const freshness = freshSeconds >= 0 ? `fresh for another ${time}` : `stale for ${time}`;
  return `${freshness}, ${tiers.join(" and ")}`;
}
