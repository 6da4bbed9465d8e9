// A site with `images` on virtual time. Its pictures are texts, padded with spaces.
// Its Images binding returns the width, the type and that text, so a response shows what it was made from.

import { BROWSER_ACCEPT } from "../../config/runtime/http/browser-headers.ts";
import { compiledText } from "../../config/version/compiled.ts";
import type { StartIsolate } from "../cost/isolate.node.ts";
import { type SiteOptions, SlowSite } from "./slow-site.node.ts";
import { oneRoute } from "./whole-site.node.ts";

/** `without`: the regions and data centres whose deployment has no `images`. */
type Options = Partial<SiteOptions> & { readonly bytes?: number; readonly without?: readonly string[] };

export class ImageSite extends SlowSite {
  /** The origin's picture, and the statuses that it has sent. */
  readonly source: { text: string; readonly statuses: number[] };
  readonly service = { takes: 300, refuses: false, calls: 0, atOnce: 0, mostAtOnce: 0 };
  without: readonly string[];

  constructor(start: StartIsolate, { bytes = 100, without = [], route, pageAt, ...options }: Options = {}) {
    const source = { text: "old", statuses: [] as number[] };
    super(start, {
      ...options,
      route: { images: {}, ...route },
      pageAt(path, request) {
        const page = pageAt?.(path, request) ?? {};
        const text = `${page.body ?? source.text}`;
        const headers = { "content-type": "image/jpeg", etag: `"${text}"`, "cache-tag": "photo", ...page.headers };
        const status = page.status ?? (request.headers.get("if-none-match") === headers.etag ? 304 : 200);
        source.statuses.push(status);
        // A header that the page sets to `undefined` is left out.
        return { ...page, status, headers: JSON.parse(JSON.stringify(headers)), body: text.padEnd(bytes) };
      },
    });
    this.source = source;
    this.without = without;
    const earlier = compiledText({ ...this.platform.parts.config, ...oneRoute() });
    const IMAGES = { input: (body: ReadableStream) => this.#handle(body) };
    this.bind((place) => (this.without.includes(place) ? { MERIDIAN_CONFIG: earlier } : { IMAGES }));
  }

  /** The request of an `<img>`. It ends only while time passes. */
  async load(path: string, more: object = {}, { from = "AMS", method = "GET", isolate = 0 } = {}) {
    const requestHeaders = { accept: BROWSER_ACCEPT.image[0], "cf-connecting-ip": "198.51.100.7", ...more };
    const startedAt = this.time.now;
    const response = await this.send(path, { from, isolate, method, headers: requestHeaders });
    const headers = Object.fromEntries(response.headers);
    const reason = /meridian-image;detail=([\w-]+)/.exec(headers["cache-status"] ?? "")?.[1];
    const text = (await response.text()).trim();
    return { status: response.status, headers, reason, text, took: this.time.now - startedAt };
  }

  /** The same, while time passes. */
  image(...request: Parameters<ImageSite["load"]>) {
    return this.until(this.load(...request));
  }

  #handle(body: ReadableStream, width?: number): object {
    const { service } = this;
    return {
      transform: (size: { width: number }) => this.#handle(body, size.width),
      output: async ({ format }: { format: string }) => {
        service.calls += 1;
        service.mostAtOnce = Math.max(service.mostAtOnce, ++service.atOnce);
        const text = (await new Response(body).text()).trim();
        await this.wait(service.takes);
        service.atOnce -= 1;
        if (service.refuses) throw new Error("not an image");
        return { contentType: () => format, response: () => new Response(`${width ?? "full"} ${format} ${text}`) };
      },
    };
  }
}
