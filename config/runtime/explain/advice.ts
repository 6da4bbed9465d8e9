// Advice on how to get more cache hits: its types, and its rendering as text. The advisor (edge/advice/advisor.ts)
// makes it, and `init`, `doctor`, `top`, `explain`, the dashboard and `meridian/test` show it. Paths and names in it
// come from clients and origins.

import { someOf } from "../text/wording.ts";

/** One step of the advice: a sentence, followed by lines of configuration or response headers. */
export interface AdviceStep {
  readonly text: string;
  readonly lines: string[];
}

export interface Advice {
  /**
   * `setting`: the steps change the configuration. `origin`: no setting helps, so they change the origin's headers.
   * `check`: the observations do not show what would help, and the steps find that out.
   */
  readonly kind: "setting" | "origin" | "check";
  readonly route: string;
  /** Why the requests have missed, in the words of `Cache-Status`. */
  readonly causes: string[];
  /** The affected paths, the most requested first. `pathCount` is their total number. */
  readonly paths: string[];
  readonly pathCount: number;
  readonly finding: string;
  readonly steps: AdviceStep[];
  /**
   * The share of all observed requests that would become hits, 0 to 1. If `kind` is `check`, the share that misses for
   * this reason.
   */
  readonly share: number;
  /** Set if the real gain may be lower than `share`, for example because logged-in visitors were counted as guests. */
  readonly isUpperBound?: boolean | undefined;
  /**
   * Set if the advice stops visitors from wrongly getting the shared page when their cookie should change it. Such
   * advice gains no hits, and is listed first.
   */
  readonly preventsWrongPages?: boolean | undefined;
  /** Set if the advice is about keeping cached pages up to date after an edit. Such advice gains no hits. */
  readonly renewsPages?: boolean | undefined;
  /** The risk of following the advice. */
  readonly price?: string | undefined;
  /** In advice on an origin that refuses fills: the headers that visitors sent and fills did not. */
  readonly withheld?: string[] | undefined;
}

/** Misses for which no TTL is advised, because caching them might do harm. */
export interface WithheldAdvice {
  /** Why no TTL is advised, as a stable code. `text` gives the reason as a clause. */
  readonly reason: string;
  readonly text: string;
  /** The most requested paths. `pathCount` is the total number. */
  readonly paths: string[];
  readonly pathCount: number;
  /** These misses' share of all observed requests, 0 to 1. */
  readonly share: number;
}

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
