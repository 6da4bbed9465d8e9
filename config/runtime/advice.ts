// Advice for more hits, and its one form as text. The advisor (edge/advice/advisor.ts) makes it, and `init`, `doctor`,
// `top`, `explain`, the dashboard and `meridian/test` show it. Paths and names in it come from clients and origins.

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
  /** The most requested of the paths that it is about, and the number of all. */
  readonly paths: string[];
  readonly pathCount: number;
  readonly finding: string;
  readonly steps: AdviceStep[];
  /** The share of all observed requests that would become hits, 0 to 1. For a check, the share that misses so. */
  readonly share: number;
  /** What the owner accepts by following it. */
  readonly price?: string | undefined;
  /** For a check of refused fills: the headers that visitors sent, and fills did not. */
  readonly withheld?: string[] | undefined;
}

/** What a piece of advice is about, and what is wrong there. */
export function adviceHeading({ paths, pathCount, route, finding }: Advice): string {
  const more = pathCount > paths.length ? ` and ${pathCount - paths.length} more` : "";
  return `${paths.join(", ")}${more} (route ${route}): ${finding}`;
}

/** The gain and the price, as sentences. */
export function adviceTerms({ kind, share, price }: Advice): readonly string[] {
  const percent = Math.round(100 * share);
  const requests = `${percent === 0 ? "under 1" : `about ${percent}`} % of the observed requests`;
  const gain =
    percent === 0
      ? `Gain: repeated requests become hits. So far, these were ${requests}.`
      : `Gain: ${requests} become hits.`;
  return [kind === "check" ? `At stake: ${requests}.` : gain, ...(price === undefined ? [] : [`Price: ${price}`])];
}

/** The lines below the heading. Lines to copy stand by themselves, indented. */
export const adviceBody = (advice: Advice): readonly string[] => [
  ...advice.steps.flatMap(({ text, lines }) => [text, ...lines.map((line) => `  ${line}`)]),
  ...adviceTerms(advice),
];

/** All of it as lines, with an empty one between two pieces. */
export const adviceLines = (all: readonly Advice[]): readonly string[] =>
  all.flatMap((advice, index) => [
    ...(index === 0 ? [] : [""]),
    adviceHeading(advice),
    ...adviceBody(advice).map((line) => `  ${line}`),
  ]);
