// The cache handler for Next.js (`cacheHandler` in its configuration). It extends another handler: cached pages get
// their tags, and revalidations and a server's start purge Meridian. Next's own cache always changes first, because
// Meridian would otherwise store the old page again. Builds and the development server never purge.

import { type NextDurations, purgeOfPage, purgeOfTags, withTags } from "./next.ts";
import { type PurgingClient, SitePurges } from "./site-purges.web.ts";

/** What Next caches: a page, a route handler's response, or data. */
interface NextValue {
  readonly kind?: string;
  headers?: Readonly<Record<string, unknown>>;
}

/** The methods of Next's cache handler that `nextCacheHandler` overrides. */
interface NextCache {
  get(key: string, ...context: unknown[]): Promise<{ readonly value?: NextValue | null } | null | undefined>;
  set(key: string, value: NextValue | null, ...context: unknown[]): Promise<void>;
  revalidateTag(tags: string | string[], durations?: NextDurations): Promise<void>;
}

/** The argument of a handler's constructor, which Next calls for each request. */
interface NextContext {
  readonly _requestHeaders?: Readonly<Record<string, unknown>>;
}

export interface NextHandlerOptions {
  /** A `MeridianClient` whose token may purge. */
  readonly cdn: PurgingClient;
  /** The address that visitors use, with Next's `basePath` if there is one. */
  readonly site: string;
  /** Whether a server purges the site when it starts, since it may serve another build. The default is true. */
  readonly purgeOnStart?: boolean;
}

const SITES: unique symbol = Symbol.for("meridian-client.sites");

const runtime = globalThis as {
  readonly process?: { readonly env: Readonly<Record<string, string | undefined>> };
  readonly EdgeRuntime?: unknown;
  readonly __incrementalCache?: {
    readonly previewProps?: { readonly previewModeId?: string };
    readonly prerenderManifest?: { readonly preview?: { readonly previewModeId?: string } };
  };
  /**
   * Each site's purge sender. It is global, because Next bundles further copies of this module into the middleware and
   * the instrumentation.
   */
  [SITES]?: Map<string, SitePurges>;
};

/**
 * Returns a subclass of a Next.js cache handler that tags pages and purges Meridian. `handler` is the class or its
 * module: importing Next's own handler yields either, depending on bundling. Throws `TypeError` if `handler` or an
 * option is unusable.
 */
export function nextCacheHandler<Handler extends new (context: never) => object>(
  handler: Handler | { readonly default: Handler },
  options: NextHandlerOptions,
): Handler {
  const base: unknown = typeof handler === "function" ? handler : handler?.default;
  check(base, options);
  const { site } = options;
  const purges = purgesOf(options);

  return class extends (base as new (context: NextContext) => NextCache) {
    readonly #context: NextContext | undefined;

    constructor(context: NextContext) {
      super(context);
      this.#context = context;
    }

    override async get(key: string, ...context: unknown[]): ReturnType<NextCache["get"]> {
      const entry = await super.get(key, ...context);
      addTags(entry?.value);
      return entry;
    }

    override async set(key: string, value: NextValue | null, ...context: unknown[]): Promise<void> {
      addTags(value);
      await super.set(key, value, ...context);
      if (value?.kind !== "FETCH" && isOnDemand(this.#context)) await purges?.purge(purgeOfPage(site, key));
    }

    override async revalidateTag(tags: string | string[], durations?: NextDurations): Promise<void> {
      // `durations` is not passed on: with it, Next would serve its stale page when Meridian refetches it.
      await super.revalidateTag(tags);
      if (tags.length > 0) await purges?.purge(purgeOfTags(site, [tags].flat(), durations));
    }
  } as unknown as Handler;
}

function check(base: unknown, { cdn, site }: Partial<NextHandlerOptions> = {}): void {
  if (typeof base !== "function") throw new TypeError("nextCacheHandler: the first argument must be a handler's class");
  if (typeof cdn?.purge !== "function") throw new TypeError("nextCacheHandler: cdn must be a MeridianClient");
  if (!/^https?:\/\/[^\s/?#][^\s?#]*$/i.test(site ?? "") || !URL.canParse(site ?? "")) {
    throw new TypeError(
      `nextCacheHandler: site is ${JSON.stringify(site)}, not an address like https://www.example.com`,
    );
  }
}

/**
 * This process's purge sender for a site; undefined in a build and in development. The first call counts as the
 * server's start.
 */
function purgesOf({ cdn, site, purgeOnStart = true }: NextHandlerOptions): SitePurges | undefined {
  const { NODE_ENV, NEXT_PHASE } = runtime.process?.env ?? {};
  if (NODE_ENV === "development" || NEXT_PHASE === "phase-production-build") return undefined;
  runtime[SITES] ??= new Map();
  const known = runtime[SITES].get(site);
  if (known !== undefined) return known;
  const purges = new SitePurges(cdn, site);
  runtime[SITES].set(site, purges);
  // Next's edge runtime has separate globals, so its first call is not a server's start.
  if (purgeOnStart && runtime.EdgeRuntime === undefined) void purges.purgeAll("a Next.js server started");
  return purges;
}

/**
 * Adds a cached page's tags to its headers. It does so in place, because Next responds with the object that it passes
 * to `set`.
 */
function addTags(value: NextValue | null | undefined): void {
  if (value?.headers) value.headers = withTags(value.headers);
}

/**
 * Whether `res.revalidate()` made this request. If so, `x-prerender-revalidate` holds Next's secret `previewModeId`,
 * which visitors cannot forge.
 */
function isOnDemand(context: NextContext | undefined): boolean {
  const cache = runtime.__incrementalCache;
  const secret = (cache?.previewProps ?? cache?.prerenderManifest?.preview)?.previewModeId;
  return secret !== undefined && context?._requestHeaders?.["x-prerender-revalidate"] === secret;
}
