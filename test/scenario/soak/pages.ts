// The pages of a soak, the pages that a scope matches, and the version in a response. The matching is implemented
// separately, from the documentation, so that it shares no mistake with the code under test.

import type { Config } from "../../../config/schema/schema.ts";

export type Policy = Config["routes"][number]["whenCutOff"];
/** One for each policy, and two with copies at edges. */
export const ROUTES: readonly {
  readonly name: string;
  readonly policy: Policy;
  readonly edgeCache: "auto" | "never";
}[] = [
  { name: "revalidate", policy: "revalidate", edgeCache: "never" },
  { name: "serve", policy: "serve", edgeCache: "never" },
  { name: "refuse", policy: "refuse", edgeCache: "never" },
  { name: "copied", policy: "revalidate", edgeCache: "auto" },
  { name: "copied-serve", policy: "serve", edgeCache: "auto" },
];
const HOSTS = ["a.test", "b.test"] as const;
const SECTIONS = ["one", "two"] as const;

/**
 * `lasting`: fresh for long, with a strong tag. `brief`: fresh for two seconds, then stale while it is refreshed.
 * `dated`: all versions have the same date and no tag, so a 304 proves nothing. `large`: stored in segments.
 */
export type Kind = "lasting" | "brief" | "dated" | "large";
const KINDS: readonly Kind[] = ["lasting", "brief", "dated", "large"];

export interface Page {
  readonly host: string;
  readonly path: string;
  readonly tags: readonly string[];
  readonly policy: Policy;
  readonly kind: Kind;
}

/** All pages: one of each kind for each route, host and section. Large ones exist in one section only. */
export const PAGES: readonly Page[] = ROUTES.flatMap(({ name, policy }) =>
  HOSTS.flatMap((host) =>
    SECTIONS.flatMap((section) =>
      KINDS.filter((kind) => kind !== "large" || (host === HOSTS[0] && section === SECTIONS[0])).map((kind) => ({
        host,
        path: `/${name}/${section}/${kind}`,
        tags: [`section-${section}`, `${name}-${host}-${section}-${kind}`],
        policy,
        kind,
      })),
    ),
  ),
);

/**
 * Half of all requests are for these, as for front pages. Repeated requests under one lease are served in other ways.
 */
export const HOT: readonly Page[] = PAGES.filter(
  ({ host, path }) => host === HOSTS[0] && path.endsWith(`/${SECTIONS[0]}/lasting`),
);

/** The scope of a purge, in the form of the control API. */
export type Scope =
  | { readonly urls: readonly [string] }
  | { readonly prefixes: readonly [string] }
  | { readonly tags: readonly [string] }
  | { readonly hosts: readonly [string] }
  | { readonly everything: true };

export type ScopeKind = "url" | "prefix" | "tag" | "host" | "everything";

/** A scope of this kind that matches `page`. A wide one also matches others. */
export function scopeAbout(page: Page, kind: ScopeKind, width: "one page" | "a section"): Scope {
  switch (kind) {
    case "url":
      return { urls: [`//${page.host}${page.path}`] };
    case "prefix":
      return { prefixes: [`//${page.host}${page.path.slice(0, page.path.lastIndexOf("/"))}`] };
    case "tag":
      return { tags: [page.tags[width === "one page" ? 1 : 0] as string] };
    case "host":
      return { hosts: [page.host] };
    case "everything":
      return { everything: true };
  }
}

/** The pages that a purge of `scope` matches. */
export function pagesOf(scope: Scope): readonly Page[] {
  return PAGES.filter((page) => {
    const url = `//${page.host}${page.path}`;
    if ("urls" in scope) return scope.urls[0] === url;
    if ("prefixes" in scope) return url.startsWith(`${scope.prefixes[0]}/`);
    if ("tags" in scope) return page.tags.includes(scope.tags[0]);
    if ("hosts" in scope) return scope.hosts[0] === page.host;
    return true;
  });
}

/** Enough for an object that is stored in segments (docs/reference/caching.md, "Large objects"). */
const LARGE_LINES = 120_000;

/** The body of a version. Every line contains the version, so that a mixture of two is visible. */
export const bodyOf = ({ kind }: Pick<Page, "kind">, version: number): string =>
  `version ${String(version).padStart(8, "0")}\n`.repeat(kind === "large" ? LARGE_LINES : 1);

/**
 * The version in a body, or in a part of one; "mixed" if there are several; undefined if it is not one of these pages.
 */
export function versionIn(body: string): number | "mixed" | undefined {
  const found = new Set(body.match(/(?<=version )\d{8}/g));
  if (found.size > 1) return "mixed";
  const [only] = found;
  return only === undefined ? undefined : Number(only);
}
