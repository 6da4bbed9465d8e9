// The cache handler for Next.js on a stand-in for Next's own, with the failures that test/sites/next.test.ts cannot
// bring about in a fixed order.

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { MeridianError } from "../../../control-plane/client/error.ts";
import { CLIENT_LIMITS } from "../../../control-plane/client/limits.ts";
import { type NextHandlerOptions, nextCacheHandler } from "../../../control-plane/client/next-handler.web.ts";

const site = "https://www.example.com";
let calls: unknown[];
let respond: () => Promise<unknown>;

const page = () => ({ kind: "APP_PAGE", headers: { "x-next-cache-tags": "posts" } });

class NextCache {
  readonly context: object;
  constructor(context: object) {
    this.context = context;
  }
  async get() {
    return { value: page() };
  }
  async set(key: string, _value: object | null): Promise<void> {
    calls.push(await Promise.resolve(key));
  }
  async revalidateTag(...given: unknown[]): Promise<void> {
    calls.push(await Promise.resolve(given));
  }
}

const cdn: NextHandlerOptions["cdn"] = {
  purge(request) {
    calls.push(request);
    return respond();
  },
};
const handler = (_requestHeaders = {}) =>
  new (nextCacheHandler(NextCache, { cdn, site, purgeOnStart: false }))({ _requestHeaders });
const down = () => Promise.reject(new MeridianError("unreachable", "no answer"));

beforeEach(() => {
  [calls, respond] = [[], async () => ({})];
  vi.useFakeTimers();
  vi.stubGlobal(Symbol.for("meridian-client.sites"), undefined);
  vi.spyOn(console, "error").mockReturnValue();
});
afterEach(() => vi.useRealTimers().unstubAllEnvs().unstubAllGlobals().restoreAllMocks());

test("Next's own entries expire at once, and before the purge", async () => {
  await handler().revalidateTag(["posts"], { expire: 60 });
  expect(calls).toMatchObject([[["posts"]], { tags: ["posts", "next-any"], soft: true }]);
});

test("a revalidation without tags purges nothing", async () => {
  await handler().revalidateTag([]);
  expect(calls).toEqual([[[]]]);
});

test("a page has its tags when it is read, and in the response that rendered it", async () => {
  const rendered = page();
  await handler().set("/a", rendered);
  for (const { headers } of [rendered, (await handler().get()).value])
    expect(headers).toHaveProperty("edge-cache-tag", "posts");
});

test("a server purges its site once, however many bundles load the handler", () => {
  nextCacheHandler(NextCache, { cdn, site });
  nextCacheHandler({ default: NextCache }, { cdn, site });
  expect(calls).toMatchObject([{ prefixes: [site] }]);
});

test.each([
  ["NODE_ENV", "development"],
  ["NEXT_PHASE", "phase-production-build"],
])("nothing is purged with %s=%s", async (name, value) => {
  vi.stubEnv(name, value);
  await new (nextCacheHandler(NextCache, { cdn, site }))({}).revalidateTag("posts");
  expect(calls).toEqual([["posts"]]);
});

test("a rendered page is purged only if its request has the build's secret", async () => {
  await handler().set("/a", page());
  vi.stubGlobal("__incrementalCache", { previewProps: { previewModeId: "secret" } });
  await handler({ "x-prerender-revalidate": "guess" }).set("/b", page());
  await handler({ "x-prerender-revalidate": "secret" }).set("data", { kind: "FETCH" });
  await handler({ "x-prerender-revalidate": "secret" }).set("/deleted", null);
  expect(calls).toMatchObject([
    "/a",
    "/b",
    "data",
    "/deleted",
    { prefixes: [`${site}/deleted`, `${site}/_next/data`] },
  ]);
});

test("a silent control API delays a revalidation only for a bounded time", async () => {
  respond = () => Promise.withResolvers().promise;
  const returned = vi.fn();
  void handler().revalidateTag("posts").then(returned);
  await vi.advanceTimersByTimeAsync(CLIENT_LIMITS.sitePurgeWaitMillis - 1);
  expect(returned).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(returned).toHaveBeenCalled();
});

test("failed purges become one purge of the site when the control API is back", async () => {
  respond = down;
  for (const tag of ["a", "b", "c"]) await handler().revalidateTag(tag);
  await vi.advanceTimersByTimeAsync(10 * CLIENT_LIMITS.sitePurgeRetryMillis);
  expect(console.error).toHaveBeenCalledWith(expect.stringContaining("no answer"));
  [calls, respond] = [[], async () => ({})];
  await vi.runAllTimersAsync();
  expect(calls).toMatchObject([{ prefixes: [site] }]);
});

test("a purge that fails during a purge of the site causes another one", async () => {
  const first = Promise.withResolvers();
  respond = () => first.promise;
  nextCacheHandler(NextCache, { cdn, site });
  respond = down;
  await handler().revalidateTag("posts");
  [calls, respond] = [[], async () => ({})];
  first.resolve({});
  await vi.runAllTimersAsync();
  expect(calls).toMatchObject([{ prefixes: [site] }]);
});

test("a purge that is accepted but not yet complete is no failure", async () => {
  respond = () => Promise.reject(new MeridianError("not-reached", "it continues"));
  await handler().revalidateTag("posts");
  expect(calls).toMatchObject([["posts"], { wait: "complete" }]);
});

test.each([
  [undefined, { cdn, site }, "must be a handler's class"],
  [NextCache, undefined, "cdn must be a MeridianClient"],
  [NextCache, { cdn }, "site is undefined"],
  [NextCache, { cdn, site: "www.example.com" }, 'site is "www.example.com", not an address like'],
  [NextCache, { cdn, site: "https://www.example.com:port" }, "not an address like"],
])("unusable arguments are refused when the handler is loaded (%#)", (base, options, message) => {
  expect(() => nextCacheHandler(base as never, options as never)).toThrow(message);
});
