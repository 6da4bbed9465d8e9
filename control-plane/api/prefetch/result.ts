// Adds up the lines of a prefetch's responses. The CLI and the published client repeat a request for the URLs that are
// left, and report one result.

import type { PrefetchLine, PrefetchResult } from "./lines.ts";

const COUNTS = ["warm", "unstored", "passedOver", "failed", "bytes", "omitted"] as const;

const NOT_REQUESTED = {
  "other-host": "its host is not the sitemap's: request the sitemap at that host, or add the host to aliases",
  token: "it is outside the token's limits",
} as const;

/** Adds up the lines of a prefetch's responses. */
export class PrefetchSum {
  readonly result: PrefetchResult = {
    urls: 0,
    regions: 0,
    warm: 0,
    alreadyWarm: 0,
    unstored: 0,
    passedOver: 0,
    failed: 0,
    bytes: 0,
    omitted: 0,
    failures: [],
  };
  #isFirst = true;

  add(line: PrefetchLine): void {
    const { result } = this;
    switch (line.kind) {
      case "began":
        // Later responses are for the URLs that the first one left.
        if (this.#isFirst) Object.assign(result, { urls: line.urls, regions: line.regions });
        this.#isFirst = false;
        break;
      case "visited":
        if (line.outcome === "hit" || line.outcome === "revalidated") result.alreadyWarm += 1;
        if (line.status >= 400) {
          const { url, region, status } = line;
          result.failures.push({ url, region, detail: `${region} answered with status ${status}` });
        } else if (line.detail !== undefined) {
          result.failures.push({ url: line.url, region: line.region, detail: line.detail });
        }
        break;
      case "failed":
        result.failures.push({
          url: line.url,
          region: line.region,
          detail: line.detail,
        });
        break;
      case "no-sitemap":
        result.failures.push({ url: line.url, detail: line.detail });
        break;
      case "ended":
        for (const name of COUNTS) result[name] += line[name];
        break;
      case "passed-over":
        // The other reasons are what the configuration intends, and `ended` counts them.
        if (line.reason === "other-host" || line.reason === "token") {
          result.failures.push({ url: line.url, detail: NOT_REQUESTED[line.reason] });
        }
        break;
      case "sitemap":
        break;
    }
  }
}
