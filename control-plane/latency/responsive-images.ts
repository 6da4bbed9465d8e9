// Chooses among the candidates of `srcset` as Chrome does, in a light window of 1,280 pixels at a density of 1
// (HTML standard, "Images": selecting an image source).
// It is no CSS engine. A media condition that it does not know is false, and a size such as `calc()` is the window's width.

const WINDOW_WIDTH = 1_280;
const PIXELS_PER_UNIT: Readonly<Record<string, number>> = { px: 1, em: 16, rem: 16, vw: WINDOW_WIDTH / 100 };

/** The URL with the lowest sufficient density, or else the highest. `src` counts as `1x` unless the candidates have widths. */
export function chooseImage(srcset = "", sizes = "", src = ""): string | undefined {
  const slotWidth = slotWidthOf(sizes);
  // A URL may contain commas, but does not end in one.
  const written = [...srcset.matchAll(/([^\s,](?:\S*[^\s,])?)(?:\s+([\d.]+)([wx]))?/g)];
  const candidates = written.map(([, url, value = 1, unit]) => ({
    url,
    density: Number(value) / (unit === "w" ? slotWidth : 1),
  }));
  if (!written.some(([, , , unit]) => unit === "w") && src !== "") candidates.push({ url: src, density: 1 });
  candidates.sort((a, b) => a.density - b.density);
  return (candidates.find(({ density }) => density >= 1) ?? candidates.at(-1))?.url;
}

/** The width in pixels that `sizes` gives an image. */
function slotWidthOf(sizes: string): number {
  for (const size of sizes.split(",")) {
    const words = size.trim().split(/\s+/);
    const length = words.pop() ?? "";
    if (length !== "auto" && matchesMedia(words.join(" "))) return pixelsOf(length) || WINDOW_WIDTH;
  }
  return WINDOW_WIDTH;
}

/** Whether the window matches a list of media queries, such as `print, screen and (min-width: 40em)`. */
export const matchesMedia = (queries = ""): boolean =>
  queries
    .toLowerCase()
    .split(",")
    .some((query) => query.split(/\band\b/).every((condition) => holds(condition.replace(/[\s()]/g, ""))));

function holds(condition: string): boolean {
  const [, comparison, length = ""] = /^(min-width:|max-width:|width[<>]=?)(.*)/.exec(condition) ?? [];
  if (comparison === undefined)
    return /^(?:|all|(?:only)?screen|orientation:landscape|prefers-color-scheme:light)$/.test(condition);
  const excess = WINDOW_WIDTH - pixelsOf(length);
  if (excess === 0) return /[:=]/.test(comparison);
  return /min|>/.test(comparison) ? excess > 0 : excess < 0;
}

/** A CSS length in pixels; NaN for other units and for functions. */
function pixelsOf(length: string): number {
  const [, value, unit = "px"] = /^([\d.]+)(px|r?em|vw)?$/.exec(length) ?? [];
  return Number(value) * Number(PIXELS_PER_UNIT[unit]);
}
