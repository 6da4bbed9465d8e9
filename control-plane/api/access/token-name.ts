// A token's name as a segment of a path. URLs lose the segments `.` and `..`, even escaped ones (RFC 3986 section
// 5.2.4), so no new token gets such a name. One that an earlier release has stored is written with `~` before it, which
// no name has.

/** Whether a URL would lose this name. */
export const isDotSegment = (name: string): boolean => name === "." || name === "..";

/** The segment for a name. */
export const segmentOfName = (name: string): string => (isDotSegment(name) ? `~${name}` : name);

/** The name for a segment. */
export const nameOfSegment = (segment: string): string =>
  segment.startsWith("~") && isDotSegment(segment.slice(1)) ? segment.slice(1) : segment;
