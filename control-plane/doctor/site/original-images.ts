// Reports images that were not resized although their route has `images`, with the reason from `Cache-Status`. It needs
// no earlier traffic, and also sees the reasons that only an edge knows. Harmless reasons are not reported.

import { IMAGE_REASONS, isImageError } from "../../../config/runtime/explain/image-reasons.ts";
import { originalsAdvice } from "../../api/observe/findings.ts";
import { type CheckResult, warning } from "../check-result.ts";
import type { ObservedUrl } from "./observation.ts";

/**
 * Warns if an image was not resized. Only the last response counts, because the first may arrive before the resized
 * image exists.
 */
export function originalImages({ through }: ObservedUrl): CheckResult[] {
  const last = through[0].at(-1);
  const reason = /meridian-image;\s*detail=([\w-]+)/.exec(last?.headers["cache-status"] ?? "")?.[1] ?? "";
  if (last?.status !== 200 || !isImageError(reason)) return [];
  const finding = `visitors get the original, because ${IMAGE_REASONS[reason].text}`;
  return [warning("site images", finding, originalsAdvice(reason).replace(/\.$/, ""))];
}
