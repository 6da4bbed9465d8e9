// How an origin may read a path. Servers and frameworks normalize differently: some decode `%2F`, `%5C` and double
// escapes before they route, merge slashes, drop `;parameters`, accept overlong UTF-8 or `%u002f`, ignore case, or drop
// dots and spaces at the end of a segment. A cache cannot know which of these an origin does, or in which order. So
// this returns every reading of the known kinds, for rules that must hold for all of them (protected-route.ts,
// signatures for a folder). It never changes the spelling of a URL, key or request.

import { withoutDotSegments } from "../../config/runtime/url/purge-spelling.ts";
import { UNESCAPE_ROUNDS, unescapedOnce } from "../../config/runtime/url/unescaping.ts";

/** Whether every origin reads this path in the same way, apart from case. */
export const isPlain = (path: string): boolean => !/[%;\\]|\/\/|[. ](?:\/|$)/.test(path);

/**
 * All paths that an origin might take `path` (normalized, without query) to mean, itself included. At most 36 per round
 * of unescaping (`UNESCAPE_ROUNDS`); 12 if no escape stands for a control character, "?" or "#".
 */
export function readingsOf(path: string): ReadonlySet<string> {
  const readings = new Set<string>([path]);
  if (isPlain(path)) return readings;
  let text = path;
  for (let round = 0; round <= UNESCAPE_ROUNDS; round++) {
    for (const slashed of withoutCutters(text).flatMap((one) => [one, one.replaceAll("\\", "/")])) {
      for (const bare of withAndWithoutEnds(slashed)) {
        // Merging slashes first turns `/x//../a` into `/a`; resolving dot segments first gives `/x/a`.
        readings.add(withoutDotSegments(merged(bare)));
        if (bare.includes("//")) readings.add(merged(withoutDotSegments(bare)));
      }
    }
    const next = unescapedOnce(text);
    if (next === text) break;
    text = next;
  }
  return readings;
}

/**
 * Whether `path` stays inside `folder` however an origin interprets it. For some origins, `../a`, `..;/a`, `..%2Fa` or
 * `%252e%252e%252fa` leaves the folder.
 */
export function isBelow(path: string, folder: string): boolean {
  if (!path.startsWith(folder)) return false;
  if (isPlain(path)) return true;
  const folders = [...readingsOf(folder)];
  return [...readingsOf(path)].every((reading) => folders.some((each) => reading.startsWith(each)));
}

/**
 * The ways to interpret a path that has a control character, "?" or "#": unchanged, cut off there (as a URL parser
 * does, or a C program at NUL), and with control characters removed (as some decoders do).
 */
function withoutCutters(text: string): readonly string[] {
  const characters = Array.from(text);
  const end = characters.findIndex((character) => isControl(character) || character === "?" || character === "#");
  if (end < 0) return [text];
  return [text, characters.slice(0, end).join(""), characters.filter((character) => !isControl(character)).join("")];
}

const isControl = (character: string): boolean => character < " " || character === "\u007f";

const merged = (path: string): string => (path.includes("//") ? path.replace(/\/{2,}/g, "/") : path);

function withAndWithoutEnds(path: string): readonly string[] {
  const bare = path.includes(";") ? withoutParameters(path) : path;
  return /[. ](?:\/|$)|\/ /.test(bare) ? [path, bare, withoutEndings(bare)] : [path, bare];
}

/** Removes path parameters, as servlet containers do: `/a;v=1/b` becomes `/a/b`. */
const withoutParameters = (path: string): string => path.replace(/;[^/]*/g, "");

/**
 * Trims each segment except `.` and `..`. Windows ignores trailing dots and spaces, and some frameworks ignore leading
 * spaces.
 */
const withoutEndings = (path: string): string =>
  path
    .split("/")
    .map((segment) => (segment === "." || segment === ".." ? segment : withoutEnding(segment)))
    .join("/");

/** Strips leading spaces, and trailing dots and spaces, from a path component. `/[. ]+$/` would take quadratic time. */
function withoutEnding(segment: string): string {
  let start = 0;
  let end = segment.length;
  while (end > 0 && (segment[end - 1] === "." || segment[end - 1] === " ")) end--;
  while (start < end && segment[start] === " ") start++;
  return segment.slice(start, end);
}
