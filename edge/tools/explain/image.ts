// The part of an explanation that names an image's width and format, or says why the visitor gets the original. Some
// reasons follow from the request. The reasons that depend on the original are known only while a shard has a note or
// the original itself. Until then, a size is named with its conditions.
// Nothing is fetched or transformed.

import type { Explanation } from "../../../config/runtime/explain/explanation-schema.ts";
import { IMAGE_REASONS, type ImageReason } from "../../../config/runtime/explain/image-reasons.ts";
import { EDGE_LIMITS } from "../../limits.ts";
import type { ImageChoice } from "../../request/admit.ts";
import type { Inspection } from "../../shard/inspect.ts";

type Reports = ReadonlyMap<string, Inspection | string>;
/**
 * "made" if a rendition is stored, or else the reason why there is none. Undefined if the shards' reports show neither.
 */
type Known = "made" | ImageReason | undefined;

const inspectionsIn = (reports: Reports = new Map()): Inspection[] =>
  [...reports.values()].filter((report) => typeof report === "object");

/** Whether the shards have stored a rendition, or a reason why there is none. */
export function knownOfRendition(reports: Reports | undefined): Known {
  const inspections = inspectionsIn(reports);
  const noted = inspections.find(({ whyOriginal }) => whyOriginal !== undefined)?.whyOriginal;
  const isMade = inspections.some(({ lookup, stored }) => lookup === "fresh" && stored[0]?.status === 200);
  return noted ?? (isMade ? "made" : undefined);
}

/**
 * Returns "too-large" if a shard has a fresh original that is too large to resize. Purged or expired originals are
 * ignored, because the image may have been replaced.
 */
export function knownOfOriginal(reports: Reports): Known {
  const fresh = inspectionsIn(reports).filter(({ lookup }) => lookup === "fresh");
  return fresh.some(({ stored }) => (stored[0]?.bytes ?? 0) > EDGE_LIMITS.entryBytes) ? "too-large" : undefined;
}

const CONDITIONS = ", if the original is a public JPEG, PNG or WebP of at most 8 MiB";

/** The size that a visitor gets, or why the visitor gets the original. */
export function explainImage(image: ImageChoice, known: Known): Explanation["image"] {
  if (image.kind === "scout") return undefined;
  if (image.kind !== "rendition") return original(image.reason);
  if (known !== undefined && known !== "made") return original(known);
  const { width, format } = image;
  const size = width === undefined ? "the original's width" : `at most ${width} pixels wide`;
  const type = format ? `as ${format}` : "in the original's format for this Accept";
  return { width, format, text: `${size}, ${type}${known === "made" ? "" : CONDITIONS}` };
}

const original = (reason: ImageReason) => ({ reason, text: `the original, because ${IMAGE_REASONS[reason].text}` });
