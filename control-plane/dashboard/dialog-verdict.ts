// The first sentence of the URL dialog. It is green only if the visitor in question gets a hit for the URL in question:
// a copy in another region, or of the path without its query, promises no such thing.

import { type UrlVerdict, urlVerdictOf } from "../api/observe/url-verdict.ts";
import type { PageExplanation } from "./model.ts";

type DialogVerdict = Omit<UrlVerdict, "tone"> & { readonly tone: UrlVerdict["tone"] | "unknown" };

/** The verdict on `url`. A URL that ends with `?` stands for all its queries, and `found` explains its bare path. */
export function dialogVerdictOf(
  found: PageExplanation,
  url: string,
  formatSeconds: (seconds: number) => string,
): DialogVerdict {
  const verdict = forVisitor(urlVerdictOf(found, formatSeconds), found);
  if (!url.endsWith("?")) return verdict;
  return { ...verdict, tone: "unknown", sentence: `Each query may differ. Without one: ${verdict.sentence}` };
}

function forVisitor(verdict: UrlVerdict, { edgeAnswer, regions: [nearest], live }: PageExplanation): UrlVerdict {
  const own = live?.find(({ region }) => region === nearest?.region);
  if (verdict.tone !== "good" || edgeAnswer !== undefined || own === undefined) return verdict;
  if (own.next.outcome === "hit" || own.next.outcome === "stale") return verdict;
  const lack = own.state === "silent" ? "does not respond" : "has no hit for it";
  return {
    ...verdict,
    tone: "warn",
    sentence: `${verdict.sentence} But this visitor's region, ${own.region}, ${lack}.`,
  };
}
