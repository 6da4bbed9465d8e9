// The first sentence of the URL dialog. It is green only if the visitor in question gets a hit for the URL in question:
// a copy in another region, or of the path without its query, promises no such thing. If the visitor's place is unknown,
// no region is the visitor's own, and any region's copy counts.

import {
  ASSUMED_BROWSER,
  hasPlace,
  placeOfVisitor,
  type UrlVerdict,
  urlVerdictOf,
} from "../api/observe/url-verdict.ts";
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

/** Names the visitor that the verdict is for, and the region that serves this visitor. */
export function visitorTextOf(found: PageExplanation): string {
  const region = found.regions[0]?.region;
  const client = `This is for ${ASSUMED_BROWSER}.`;
  if (region === undefined) return client;
  if (hasPlace(found)) return `${client} ${region} serves a visitor ${placeOfVisitor(found)}.`;
  return `${client} The visitor's place is unknown, so ${region} is assumed. Enter a country under "Visitor in".`;
}

function forVisitor(verdict: UrlVerdict, found: PageExplanation): UrlVerdict {
  const { edgeAnswer, regions, live } = found;
  const own = live?.find(({ region }) => region === regions[0]?.region);
  if (verdict.tone !== "good" || edgeAnswer !== undefined || own === undefined || !hasPlace(found)) return verdict;
  if (own.next.outcome === "hit" || own.next.outcome === "stale") return verdict;
  const lack = own.state === "silent" ? "does not respond" : "has no hit for it";
  return {
    ...verdict,
    tone: "warn",
    sentence: `${verdict.sentence} But ${own.region}, which serves a visitor ${placeOfVisitor(found)}, ${lack}.`,
  };
}
