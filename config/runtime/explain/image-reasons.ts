// Why a visitor gets an image's original on a route with `images`, and what to do about it.
// The names appear in `Cache-Status` and in `meridian_images_total`.
// The commands and the dashboard show the texts, and docs/reference/errors.md is generated from them.

import type { CauseTexts } from "./causes.ts";

export const IMAGE_REASONS = {
  "not-asked": { text: "the URL has no width, and either the file is not a JPEG or Accept names no other format" },
  credentials: { text: "the request has credentials, for which the origin may send another image" },
  cors: {
    text: "the request comes from another site, so it needs the origin's CORS headers",
    advice: "Set actions.cors.",
  },
  status: { text: "the origin does not respond to an anonymous request with a 200" },
  private: {
    text: "the original is not cached for all visitors",
    advice: "Give it a TTL, and send no cookie with it.",
  },
  "no-transform": { text: "the original's Cache-Control has no-transform" },
  type: {
    text: "the original's Content-Type is not that of a JPEG, PNG or WebP, or it has a Content-Encoding",
    advice: "Send it uncompressed, with its own type.",
  },
  "too-large": { text: "the original has more than 8 MiB", advice: "Upload a smaller file." },
  "not-smaller": { text: "the result was not smaller than the original" },
  settling: { text: "the original was just purged, and the origin may still send the old one" },
  "per-day": {
    text: "the daily limit of transformations is reached",
    advice: "Raise images.perDay, or exclude needless parameters with key.query.",
  },
  failed: { text: "the image is broken, or Cloudflare Images has failed", advice: "The Worker's log has the error." },
  slow: { text: "the result was not ready in time" },
  unavailable: { text: "the origin or a shard has failed, or a deployment is turning resizing on or off" },
} as const satisfies CauseTexts;

/** Why a visitor gets the original image instead of a resized one. */
export type ImageReason = keyof typeof IMAGE_REASONS;

/** Reasons that need no warning: they are intended, cost visitors nothing, or end within seconds. */
const HARMLESS: readonly ImageReason[] = ["not-asked", "not-smaller", "no-transform", "settling"];

/** Whether `word` is a reason for serving the original image that deserves a warning. */
export const isImageError = (word: string): word is ImageReason =>
  Object.hasOwn(IMAGE_REASONS, word) && !HARMLESS.includes(word as ImageReason);
