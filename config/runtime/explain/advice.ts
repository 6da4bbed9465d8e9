// Renders the advice on how to get more cache hits (advice-schema.ts) as text. The advisor (edge/advice/advisor.ts)
// makes it, and `init`, `doctor`, `top`, `explain`, the dashboard and `meridian/test` show it. Paths and names in it
// come from clients and origins.

import { someOf } from "../text/wording.ts";
import type { Advice, WithheldAdvice } from "./advice-schema.ts";

export const withheldLine = ({ paths, pathCount, share, text }: WithheldAdvice): string =>
  `${someOf(paths.slice(0, HEADING_PATHS), pathCount)} (${Math.round(100 * share)} % of the requests): ${text}`;

/** The maximum number of paths in a heading of advice. */
export const HEADING_PATHS = 3;

export function adviceHeading({ paths, pathCount, route, finding }: Advice): string {
  return `${someOf(paths.slice(0, HEADING_PATHS), pathCount)} (route ${route}): ${finding}`;
}

export const gainAndRisk = (advice: Advice): readonly string[] => [
  gainOf(advice),
  ...(advice.price === undefined ? [] : [`Risk: ${advice.price}`]),
];

function gainOf({ kind, share, isUpperBound, preventsWrongPages, renewsPages }: Advice): string {
  if (renewsPages) return "Gain: those pages are new a moment after each save.";
  if (preventsWrongPages) return "Gain: none of these visitors gets the guests' page.";
  const percent = Math.round(100 * share);
  const amount = percent === 0 ? "under 1" : `${isUpperBound ? "at most" : "about"} ${percent}`;
  const requests = `${amount} % of the observed requests`;
  if (kind === "check") return `At stake: ${requests}.`;
  return percent === 0
    ? `Gain: repeated requests become hits. So far, these were ${requests}.`
    : `Gain: ${requests} become hits.`;
}

/** The text below an advice's heading: its steps, gain and risk. */
export const adviceBody = (advice: Advice): readonly string[] => [
  ...advice.steps.flatMap(({ text, lines }) => [text, ...lines.map((line) => `  ${line}`)]),
  ...gainAndRisk(advice),
];

/** The text of a list of advice, with an empty line between two pieces. */
export const adviceLines = (all: readonly Advice[]): readonly string[] =>
  all.flatMap((advice, index) => [
    ...(index === 0 ? [] : [""]),
    adviceHeading(advice),
    ...adviceBody(advice).map((line) => `  ${line}`),
  ]);
