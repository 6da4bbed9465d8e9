// Reads an access log in the common or combined format, as Apache and nginx write it, plain or gzipped. No line ends the
// reading: one that cannot be replayed is counted under its reason.

import { once } from "node:events";
import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { createGunzip } from "node:zlib";

export interface Logged {
  /** Milliseconds since the earliest request. */
  readonly at: number;
  readonly client: string;
  readonly method: string;
  /** Path and query. */
  readonly target: string;
  readonly status: number;
  readonly bytes: number;
  /** The common format has none. */
  readonly agent: string | undefined;
}

type SkipReason = "not in the common or combined format" | "no ordinary request for a path" | "failed or abandoned";

export interface AccessLog {
  /** In the order of their times. */
  readonly requests: readonly Logged[];
  readonly skipped: ReadonlyMap<SkipReason, { readonly lines: number; readonly firstLine: number }>;
  /** Requests with an earlier time than the one before them. */
  readonly unordered: number;
  /** The file has more requests than were read. */
  readonly isCut: boolean;
}

const QUOTED = String.raw`"((?:[^"\\]|\\.)*)"`;
/** A user's name may have spaces, and many servers append fields of their own. */
const LINE = new RegExp(
  String.raw`^(\S+) (?:- [^[]+|\S+ \S+) \[([^\]]+)\] ${QUOTED} (\d{3}) (\d+|-)(?: ${QUOTED} ${QUOTED})?(?:\s|$)`,
);
const TIME = /^(\d\d?)\/([A-Z][a-z]{2})\/(\d{4}):(\d\d:\d\d:\d\d)(?:\.\d+)? ([+-]\d{4})$/;
const REQUEST = /^(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) (?:https?:\/\/[^/ ]+)?(\/[^ ]*)(?: HTTP\/[\d.]+)?$/;
/** UTF-8's byte order mark, read as Latin-1. Joined files have one in the middle. */
const BOM = /^\xef\xbb\xbf/;
const GZIP_FIRST_BYTE = 0x1f;
/** Like 5xx, these describe one attempt and not its URL. nginx logs 444 and 499 for closed connections. */
const FAILURES = [400, 408, 412, 416, 429, 444, 499];

/** The first `max` requests of a file. Rejects if the file cannot be read or decompressed. */
export async function readAccessLog(file: string, max: number): Promise<AccessLog> {
  const requests: Logged[] = [];
  const skipped = new Map<SkipReason, { lines: number; firstLine: number }>();
  let [number, unordered, isCut] = [0, 0, false];
  for await (const line of linesOf(file)) {
    number += 1;
    if (line.trim() === "") continue;
    const request = parseLine(line);
    if (typeof request === "string") {
      const { lines = 0, firstLine = number } = skipped.get(request) ?? {};
      skipped.set(request, { lines: lines + 1, firstLine });
      continue;
    }
    isCut = requests.length === max;
    if (isCut) break;
    if (request.at < (requests.at(-1) ?? request).at) unordered += 1;
    requests.push(request);
  }
  return { requests: inOrder(requests), skipped, unordered, isCut };
}

/** One character for each byte, because a log's URLs need not be UTF-8. */
async function* linesOf(file: string): AsyncGenerator<string> {
  const bytes = createReadStream(file);
  try {
    await once(bytes, "readable");
    const first: Buffer | null = bytes.read();
    if (first === null) return;
    bytes.unshift(first);
    const input: Readable = first[0] === GZIP_FIRST_BYTE ? bytes.pipe(createGunzip()) : bytes;
    const lines = createInterface({ input: input.setEncoding("latin1"), crlfDelay: Number.POSITIVE_INFINITY });
    for await (const line of lines) yield line.replace(BOM, "");
  } finally {
    bytes.destroy();
  }
}

/** The result's time is still absolute. */
function parseLine(line: string): Logged | SkipReason {
  const [, client = "", time = "", request = "", code, size, , agent] = LINE.exec(line) ?? [];
  const at = TIME.test(time) ? Date.parse(time.replace(TIME, "$1 $2 $3 $4 $5")) : Number.NaN;
  if (Number.isNaN(at)) return "not in the common or combined format";
  const [, method, written] = REQUEST.exec(request) ?? [];
  const status = Number(code);
  if (method === undefined || written === undefined || status < 200) return "no ordinary request for a path";
  if (status >= 500 || FAILURES.includes(status)) return "failed or abandoned";
  const bytes = size === "-" ? 0 : Number(size);
  return { at, client, method, target: targetOf(written), status, bytes, agent: agent?.replace(/[^ -~]/g, "?") };
}

/** Servers log an unusual byte as `\xC3` or `\"`, or as it is. A client would send `%C3`. */
function targetOf(written: string): string {
  const encoded = written.replace(/\\x([\da-f]{2})|\\(.)|[^!-~]/gi, (byte, hex?: string, escaped?: string) => {
    return `%${(hex ?? (escaped ?? byte).charCodeAt(0).toString(16).padStart(2, "0")).toUpperCase()}`;
  });
  const { pathname, search } = new URL(`http://site.test${encoded}`);
  return pathname + search;
}

/** A log has whole seconds. The requests of one second are spread over it, so that they form no crowd. */
function inOrder(requests: readonly Logged[]): Logged[] {
  const sorted = requests.toSorted((one, other) => one.at - other.at);
  const start = sorted[0]?.at ?? 0;
  return [...Map.groupBy(sorted, ({ at }) => at).values()].flatMap((second) =>
    second.map((one, index) => ({ ...one, at: one.at - start + Math.floor((1_000 * index) / second.length) })),
  );
}
