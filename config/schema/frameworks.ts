// Presets for web frameworks on cached routes: the request headers by which their servers vary, and the cookies of
// visitors who must never get a shared response. Validation adds a preset's settings to the route's own; nothing else
// changes. Frameworks that vary only by URL need no preset: Nuxt (`_payload.json`), SvelteKit (`__data.json`), React
// Router (`.data`), Astro, Hugo.

interface Preset {
  /** Request headers that select another response for the same URL, such as JSON instead of HTML. */
  readonly variantHeaders: readonly string[];
  /** Cookies of previews, logged-in users and carts; a `*` at the end stands for any rest of the name. */
  readonly bypassCookies: readonly string[];
}

export const FRAMEWORK_NAMES = ["next", "rails", "inertia", "htmx", "wordpress"] as const;
export type Framework = (typeof FRAMEWORK_NAMES)[number];

export const FRAMEWORKS: Readonly<Record<Framework, Preset>> = {
  // React Server Components are requested under the page's own URL; Draft Mode and Preview Mode use cookies.
  next: {
    variantHeaders: [
      "RSC",
      "Next-Router-State-Tree",
      "Next-Router-Prefetch",
      "Next-Router-Segment-Prefetch",
      "Next-Url",
    ],
    bypassCookies: ["__prerender_bypass", "__next_preview_data"],
  },
  // Turbo requests single frames of a page, and scripts make requests for which `request.xhr?` is true; neither is in
  // `Vary`.
  rails: { variantHeaders: ["Turbo-Frame", "X-Requested-With"], bypassCookies: [] },
  // Inertia requests whole or partial pages as JSON. Its `Vary` names only `X-Inertia`.
  inertia: {
    variantHeaders: [
      "X-Inertia",
      "X-Inertia-Version",
      "X-Inertia-Partial-Component",
      "X-Inertia-Partial-Data",
      "X-Inertia-Partial-Except",
    ],
    bypassCookies: [],
  },
  // htmx requests fragments of pages with these headers.
  htmx: {
    variantHeaders: ["HX-Request", "HX-Boosted", "HX-Target", "HX-History-Restore-Request"],
    bypassCookies: [],
  },
  // These cookies mark logins, pending comments, unlocked posts and carts.
  wordpress: {
    variantHeaders: [],
    bypassCookies: [
      "wordpress_logged_in_*",
      "comment_author_*",
      "wp-postpass_*",
      "woocommerce_items_in_cart",
      "woocommerce_cart_hash",
      "wp_woocommerce_session_*",
    ],
  },
};

/** Frameworks that take the site's host name from `X-Forwarded-Host` without being configured to. */
export const READS_FORWARDED_HOST: ReadonlySet<Framework | undefined> = new Set(["next", "rails"] as const);

/** A route with its framework's settings added to its own. Idempotent. */
export function withFramework<Of extends Preset & { readonly framework?: Framework | undefined }>(route: Of): Of {
  if (route.framework === undefined) return route;
  const { variantHeaders, bypassCookies } = FRAMEWORKS[route.framework];
  const named = new Set(route.variantHeaders.map((name) => name.toLowerCase()));
  return {
    ...route,
    variantHeaders: [...route.variantHeaders, ...variantHeaders.filter((name) => !named.has(name.toLowerCase()))],
    bypassCookies: [...new Set([...route.bypassCookies, ...bypassCookies])],
  };
}
