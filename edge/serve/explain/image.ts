// The part of an explanation that names an image's width and format, or says why the visitor gets the original.
// The request shows some reasons. Those that depend on the original are known only while a shard has its note.
// Nothing is fetched or transformed.

import type { Explanation } from "../../../config/runtime/explanation.ts";
import { IMAGE_REASONS, type ImageReason } from "../../../config/runtime/image-reasons.ts";
import type { ImageChoice } from "../../request/admit.ts";

/** `noted`: the reason that a shard has stored in place of the rendition. */
export function explainImage(image: ImageChoice, noted: ImageReason | undefined): Explanation["image"] {
  if (image.kind === "scout") return undefined;
  if (image.kind !== "rendition") return original(image.reason);
  if (noted !== undefined) return original(noted);
  const { width, format } = image;
  const size = width === undefined ? "the original's width" : `at most ${width} pixels wide`;
  return { width, format, text: `${size}, ${format ? `as ${format}` : "in the original's format for this Accept"}` };
}

const original = (reason: ImageReason) => ({ reason, text: `the original, because ${IMAGE_REASONS[reason].text}` });
