// Encodes a token's name as a path segment. URL parsing removes the segments `.` and `..`, even if escaped (RFC 3986
// section 5.2.4), so new tokens cannot have these names. Those from earlier releases are written as `~.` and `~..`. No
// name contains `~`.

export const isDotSegment = (name: string): boolean => name === "." || name === "..";

export const segmentOfName = (name: string): string => (isDotSegment(name) ? `~${name}` : name);

export const nameOfSegment = (segment: string): string =>
  segment.startsWith("~") && isDotSegment(segment.slice(1)) ? segment.slice(1) : segment;
