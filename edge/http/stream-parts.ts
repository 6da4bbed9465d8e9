// Recognizes the playlists and segments of streams: HLS (RFC 8216), DASH and Smooth Streaming. An encoder rewrites a
// playlist for each segment, and numbers its segments from zero again when it restarts. So the time since their last
// change says nothing about the next one. Headers do not tell a finished broadcast from a video on demand. The media
// type decides first. File servers often lack these types, so the ending of the path counts too.

import type { HeadersList } from "./headers-list.ts";

/**
 * The kinds of files in a video stream, such as HLS or DASH. A `playlist` lists the segments, as a DASH manifest does.
 */
export type StreamPart = "playlist" | "segment";

const PLAYLIST_TYPES =
  /^(?:(?:application|audio)\/(?:x-|vnd\.apple\.)?mpegurl|application\/(?:dash|vnd\.ms-sstr)\+xml)$/;
/**
 * Endings of playlists' paths. ffmpeg's `init.mp4` needs the same short lifetime, because each broadcast rewrites it.
 * As a playlist, it escapes the default of a route for `*.mp4`.
 */
const PLAYLIST_ENDINGS = /(?:\.(?:m3u8?|mpd|ismc|isml?\/manifest(?:\([^/]*\))?)|\/init(?:_\d+)?\.mp4)$/i;
const SEGMENT_TYPES = /^(?:video|audio)\/(?:mp2t|iso\.segment)$/;
/** Endings of segments' paths. `-stream0-1.webm` is how ffmpeg names DASH segments in WebM. */
const SEGMENT_ENDINGS = /(?:\.(?:ts|m4s|cmf[vat])|-stream\d+(?:-\d+)?\.webm)$/i;
/**
 * Media types that rule out a stream, whatever the path's ending: `/app.ts` may be a script, and `/packages/hls.m3u8` a
 * page.
 */
const OTHER_TYPES = /html|json|script/;

/** Which part of a stream a response is; undefined if none. Without `url`, only the media type counts. */
export function streamPartOf(headers: HeadersList, url = ""): StreamPart | undefined {
  const type = headers.get("content-type")?.split(";", 1)[0]?.trim().toLowerCase() ?? "";
  if (PLAYLIST_TYPES.test(type)) return "playlist";
  if (SEGMENT_TYPES.test(type)) return "segment";
  if (OTHER_TYPES.test(type)) return undefined;
  const [path = ""] = url.split("?", 1);
  if (namesPlaylist(path)) return "playlist";
  return SEGMENT_ENDINGS.test(path) ? "segment" : undefined;
}

/** Whether a path, or a route's pattern for paths, ends like a playlist. */
export const namesPlaylist = (path: string): boolean => PLAYLIST_ENDINGS.test(path);
