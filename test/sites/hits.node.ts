// The share of hits among a returning visitor's cacheable requests. The origin decides what is cacheable: each request
// is repeated there, and its response's headers are read without any of the product's code.

import type { IncomingHttpHeaders } from "node:http";
import type { Page, Response } from "playwright-core";
import { request } from "undici";
import { expect } from "vitest";
import { travel, type Ways } from "./visitors.node.ts";

const MIN_SHARE = 0.95;

/** Whether the origin lets shared caches reuse a response without revalidation (RFC 9111 sections 3 and 4.2). */
function isCacheable(status: number, headers: IncomingHttpHeaders): boolean {
  const control = String(
    headers["meridian-cdn-cache-control"] ?? headers["cdn-cache-control"] ?? headers["cache-control"] ?? "",
  );
  if (![200, 206, 301, 308].includes(status) || headers["set-cookie"] !== undefined) return false;
  if (/private|no-store|no-cache/.test(control)) return false;
  const seconds = (/s-maxage=(\d+)/.exec(control) ?? /max-age=(\d+)/.exec(control))?.[1];
  if (seconds !== undefined) return Number(seconds) > 0;
  if (headers.expires !== undefined) return Date.parse(headers.expires) > Date.parse(headers.date ?? "");
  return headers["last-modified"] !== undefined;
}

/**
 * Two visitors browse through Meridian. The first one returns with the same cookies and an empty browser cache, and
 * browses again. Expects at least 95 % hits, and returns the paths of the cacheable requests.
 */
export async function expectHitsOnReturn(
  { browser, direct, through }: Ways,
  browse: (page: Page) => Promise<unknown>,
): Promise<string[]> {
  const cacheable: string[] = [];
  const misses: string[] = [];
  await travel(browser, through, async (newVisitor) => {
    const first = await newVisitor();
    await browse(first);
    await browse(await newVisitor());
    const returning = await newVisitor({ storageState: await first.context().storageState() });
    // A URL counts once, because the browser's own cache repeats the first response's Cache-Status.
    const responses = new Map<string, Response>();
    returning.on("response", (response) => {
      const isRead = response.request().method() === "GET" && response.url().startsWith(`${through}/`);
      if (isRead && !responses.has(response.url())) responses.set(response.url(), response);
    });
    await browse(returning);
    for (const [url, response] of [...responses]) {
      const path = url.slice(through.length);
      const origin = await request(direct + path, { headers: await response.request().allHeaders(), reset: true });
      await origin.body.dump();
      if (!isCacheable(origin.statusCode, origin.headers)) continue;
      cacheable.push(path);
      const status = response.headers()["cache-status"] ?? "no Cache-Status";
      if (!/meridian-\w+;hit/.test(status)) misses.push(`${path}: ${status}`);
    }
  });
  const hits = cacheable.length - misses.length;
  const summary = [`${hits} of ${cacheable.length} cacheable requests were hits`, ...misses].join("\n");
  console.log(summary);
  expect(hits / cacheable.length, summary).toBeGreaterThanOrEqual(MIN_SHARE);
  return cacheable;
}
