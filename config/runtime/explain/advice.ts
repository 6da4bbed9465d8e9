// Advice for more hits, and its one form as text. The advisor (edge/advice/advisor.ts) makes it, and `init`, `doctor`,
// `top`, `explain`, the dashboard and `meridian/test` show it. Paths and names in it come from clients and origins.

import { someOf } from "../text/wording.ts";

/** A sentence, and the lines of a configuration or of a response that it introduces. */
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
  /** The paths that it is about, the most requested first, and their number. */
  readonly paths: string[];
  readonly pathCount: number;
  readonly finding: string;
  readonly steps: AdviceStep[];
  /** The share of all observed requests that would become hits, 0 to 1. For a check, the share that misses so. */
  readonly share: number;
  /** The share may be lower: members may have been counted as guests, or the owner has to confirm cookies. */
  readonly isUpperBound?: boolean | undefined;
  /** It wins no hits, and comes first. */
  readonly preventsWrongPages?: boolean | undefined;
  /** It wins no hits either: it makes cached pages new after an edit. */
  readonly renewsPages?: boolean | undefined;
  /** What the owner accepts by following it. */
  readonly price?: string | undefined;
  /** For a check of refused fills: the headers that visitors sent, and fills did not. */
  readonly withheld?: string[] | undefined;
}

/** Misses for which a lifetime might do harm, so that none is advised. */
export interface WithheldAdvice {
  /** A stable word, and the same as a clause. */
  readonly reason: string;
  readonly text: string;
  /** The most requested paths, and the number of all. */
  readonly paths: string[];
  readonly pathCount: number;
  /** Their share of all observed requests, 0 to 1. */
  readonly share: number;
}

/** It as a sentence. */
export const withheldLine = ({ paths, pathCount, share, text }: WithheldAdvice): string =>
  `${someOf(paths.slice(0, HEADING_PATHS), pathCount)} (${Math.round(100 * share)} % of the requests): ${text}`;

/** Paths that a heading names. */
export const HEADING_PATHS = 3;

/** What a piece of advice is about, and what is wrong there. */
export function adviceHeading({ paths, pathCount, route, finding }: Advice): string {
  return `${someOf(paths.slice(0, HEADING_PATHS), pathCount)} (route ${route}): ${finding}`;
}

/** The gain and the risk, as sentences. */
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

/** The lines below the heading. Lines to copy stand by themselves, indented. */
export const adviceBody = (advice: Advice): readonly string[] => [
  ...advice.steps.flatMap(({ text, lines }) => [text, ...lines.map((line) => `  ${line}`)]),
  ...gainAndRisk(advice),
];

/** All of it as lines, with an empty one between two pieces. */
export const adviceLines = (all: readonly Advice[]): readonly string[] =>
  all.flatMap((advice, index) => [
    ...(index === 0 ? [] : [""]),
    adviceHeading(advice),
    ...adviceBody(advice).map((line) => `  ${line}`),
  ]);
