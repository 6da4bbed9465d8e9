// An origin with one page that can change. It numbers its responses, and records for whom it made each.

import { waited } from "../../cost/platform.node.ts";
import type { Scheduler } from "../../sim/scheduler.ts";
import { type Change, changesBody } from "./changes.ts";

/** Has a response's number. The body does not, because a page that differs each time is never cached. */
export const SERIAL_HEADER = "x-serial";

export interface PageOptions {
  readonly path?: string;
  readonly bytes?: number;
  /** Milliseconds until the response's headers. */
  readonly takes?: number;
  /** The page has an ETag, and the origin sends 304s. With a strong one it also sends ranges. */
  readonly etag?: "weak" | "strong";
  readonly headers?: Readonly<Record<string, string>>;
  /** Text at the page's beginning. */
  readonly banner?: string;
}

/** One response of the origin. */
export interface Made {
  readonly method: string;
  readonly range: string | null;
  /** The visitor's address; null for a fill. */
  readonly madeFor: string | null;
  readonly isAfterChange: boolean;
  readonly isChanged: boolean;
  status?: number;
  endedAt?: number;
}

/** The address of a request that no visitor has sent. */
const STRANGER = "192.88.99.1";
/** The other pages, for ESI. */
const TEMPLATES: Readonly<Record<string, string>> = {
  "/frame": '<!doctype html><h1>Shop</h1><esi:include src="/tea"/>',
  "/menu": "<nav>Menu</nav>",
};
const HTML = { "content-type": "text/html; charset=utf-8", "content-language": "en" };
const PARAGRAPH = "<p>Some text about tea.</p>";

export class ChangingOrigin {
  readonly made: Made[] = [];
  hasChanged = false;
  isDown = false;
  headers: PageOptions["headers"];
  readonly #time: Scheduler;
  readonly #change: Change;
  readonly #page: PageOptions;

  constructor(time: Scheduler, change: Change, page: PageOptions = {}) {
    this.#time = time;
    this.#change = change;
    this.#page = page;
    this.headers = page.headers;
  }

  async respond(request: Request): Promise<Response> {
    const { pathname } = new URL(request.url);
    const { path = "/tea", takes = 500 } = this.#page;
    if (pathname !== path) return this.#other(pathname);
    const { method, headers } = request;
    const isChanged = this.hasChanged && (this.#change.when?.(request) ?? true);
    const address = headers.get("x-forwarded-for");
    const requestInfo = { method, range: headers.get("range"), madeFor: address === STRANGER ? null : address };
    const made: Made = { ...requestInfo, isAfterChange: this.hasChanged, isChanged };
    const serial = `${this.made.push(made)}`.padStart(4, "0");
    const change = isChanged ? this.#change : {};
    await waited(this.#time, takes);
    const response = this.isDown ? new Response("Down", { status: 503 }) : this.#render(request, change, serial);
    made.status = response.status;
    made.endedAt = this.#time.now + (change.pauses ?? 0);
    return method === "HEAD" ? new Response(null, response) : response;
  }

  async #other(path: string): Promise<Response> {
    if (path.startsWith("/slow/")) await waited(this.#time, 4_000);
    const template = TEMPLATES[path];
    return template === undefined ? new Response("Other") : new Response(template, { headers: HTML });
  }

  #render(request: Request, change: Change, serial: string): Response {
    const { etag, bytes = 2_400, banner = "" } = this.#page;
    const { status = 200, pauses } = change;
    const version = changesBody(change) ? `"2${change.when ? `-${serial}` : ""}"` : '"1"';
    const hasTag = etag !== undefined && status === 200;
    const headers = {
      ...HTML,
      [SERIAL_HEADER]: serial,
      ...(hasTag && (etag === "weak" ? { etag: `W/${version}` } : { etag: version, "accept-ranges": "bytes" })),
      ...(request.method === "POST" && { "content-location": new URL(request.url).pathname }),
      ...this.headers,
      ...change.headers?.(serial),
    };
    if (hasTag && request.headers.get("if-none-match")?.replace("W/", "") === version)
      return new Response(null, { status: 304, headers });

    const text = `<!doctype html>${banner}`
      .padEnd(bytes, PARAGRAPH)
      .replace(/<[^>]*$/, (cut) => " ".repeat(cut.length));
    const body = new TextEncoder().encode(change.body ?? `${text}${change.footer?.(serial) ?? ""}<p>The end.`);
    if (pauses !== undefined) return new Response(this.#pausing(body, pauses), { status, headers });
    const isSameVersion = (request.headers.get("if-range") ?? version) === version;
    const range = /^bytes=(\d+)-(\d*)$/.exec(request.headers.get("range") ?? "");
    if (range === null || !("accept-ranges" in headers) || !isSameVersion || body.length === 0)
      return new Response(body, { status, headers: { ...headers, "content-length": `${body.length}` } });
    const first = Number(range[1]);
    const part = body.subarray(first, Number(range[2] || body.length) + 1);
    const contentRange = `bytes ${first}-${first + part.length - 1}/${body.length}`;
    return new Response(part, {
      status: 206,
      headers: { ...headers, "content-range": contentRange, "content-length": `${part.length}` },
    });
  }

  #pausing(body: Uint8Array, pauses: number): ReadableStream {
    let cancel: () => void;
    return new ReadableStream({
      type: "bytes",
      start: (stream) => {
        stream.enqueue(body.slice(0, 1_500));
        cancel = this.#time.at(pauses, () => {
          stream.enqueue(body.slice(1_500));
          stream.close();
          stream.byobRequest?.respond(0);
        });
      },
      cancel: () => cancel(),
    });
  }
}
