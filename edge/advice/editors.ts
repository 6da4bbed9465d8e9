// Advises `invalidation: "site"` for the back office, which is the first folder in which members write. If they write at
// the top level, as in a wiki, it is the whole site. A new route matches only writes, so it changes nothing about what
// is cached. A site that purges by itself gets none. New pages are promised only for hosts that a save purges.

import type { Advice, AdviceStep } from "../../config/runtime/advice.ts";
import { memoizedFor } from "../../config/runtime/memoized.ts";
import { partsOfUrl, withTarget } from "../../config/runtime/spelling/normal-url.ts";
import { ttlSchema } from "../../config/schema/route-parts.ts";
import type { Route } from "../../config/schema/schema.ts";
import { namesNoEdit } from "../request/edits.ts";
import { namesFile } from "../request/static-files.ts";
import { anyOf, matchRoute } from "../route/match-route.ts";
import type { RoutedMiss } from "./forecast.ts";
import { resourceOf, unsharedByLook } from "./hazards.ts";
import { isHtml, isRendered, mayBeSession } from "./miss.ts";
import { firstFolderOf, isWithin, matcherOf } from "./patterns.ts";
import { additionSteps, changeSteps, freeName } from "./route-steps.ts";
import { namesNoSave, type Save } from "./saves.ts";

const WRITE_METHODS = ["POST", "PUT", "PATCH", "DELETE"];
/** The most hosts that advice names. */
const MOST_HOSTS = 16;

/** The part of the evidence (evidence.ts) that concerns editors. */
interface Evidence {
  readonly routes: readonly Route[];
  readonly misses: readonly Pick<RoutedMiss, "miss">[];
  readonly hitUrls: readonly string[];
  readonly isPurged: boolean;
  readonly traffic?: { readonly saves?: readonly Save[] };
}

/** A write on its present route. */
interface RoutedWrite extends Save {
  readonly route: Route;
  readonly path: string;
}

function writesOf({ routes, traffic }: Evidence, ...kinds: Save["kind"][]): RoutedWrite[] {
  return (traffic?.saves ?? []).flatMap((write) => {
    const { host, path } = partsOfUrl(write.url);
    if (!kinds.includes(write.kind) || path.includes("*")) return [];
    const route = WRITE_METHODS.map((method) => matchRoute(routes, { host, path, method })).find(Boolean);
    return route === undefined ? [] : [{ ...write, route, path }];
  });
}

/** The saves that purge the site's pages, at the latest once the advice is followed. */
export const editorsSaves = memoizedFor((evidence: Evidence): readonly RoutedWrite[] => {
  const ofGuests = new Set(writesOf(evidence, "public", "no-save").map(({ url }) => url));
  const firstVisits = evidence.misses
    .map(({ miss }) => ({ miss, path: partsOfUrl(miss.url).path }))
    .filter((one) => one.miss.status === 200 && isHtml(one.miss) && !one.miss.cookies.length && !unsharedByLook(one));
  // Where every guest gets a session, a cookie shows no member. Then only a folder apart from the guests' pages counts.
  const hasSessions =
    2 * firstVisits.filter(({ miss }) => miss.setCookies.some(mayBeSession)).length > firstVisits.length;
  const read = hasSessions ? ["", ...firstVisits.map(({ path }) => firstFolderOf(path))] : [];
  const used = writesOf(evidence, "outside").flatMap(({ url }) =>
    hasSessions || ofGuests.has(url) ? resourceOf(url) : [],
  );
  const isPublic = ({ url, path }: RoutedWrite): boolean =>
    ofGuests.has(url) || read.includes(firstFolderOf(path)) || used.includes(resourceOf(url));
  const mayPurge = ({ invalidation, safePost }: Route): boolean =>
    invalidation === "site" || (!evidence.isPurged && invalidation !== "never" && safePost === "never");
  return writesOf(evidence, "save", "item-save").filter((one) => !isPublic(one) && mayPurge(one.route));
});

/** The host of a URL. It comes from a client, so one that could mean something to a shell is left out. */
const hostsIn = (urls: readonly string[]): string[] =>
  [...new Set(urls.flatMap((url) => /^\w+:\/\/([a-z\d-]+(?:\.[a-z\d-]+)*)(?::\d+)?\//.exec(url)?.[1] ?? []))]
    .sort()
    .slice(0, MOST_HOSTS);

/** The hosts on which pages or data were read. */
const pageHostsOf = ({ misses, hitUrls }: Evidence): string[] =>
  hostsIn([
    ...misses.flatMap(({ miss }) => (miss.status < 300 && isRendered(miss) ? miss.url : [])),
    ...hitUrls.filter((url) => !namesFile(url)),
  ]);

/** A piece of advice for each route on which editors save without a purge. `names`: the route names that are taken. */
export function editorsAdvice(evidence: Evidence, names: Set<string>): Advice[] {
  const unpurged = editorsSaves(evidence).filter(({ route }) => route.invalidation !== "site");
  const hosts = pageHostsOf(evidence);
  return [...Map.groupBy(unpurged, ({ route }) => route)].flatMap(([route, saves]): Advice[] => {
    const others = hosts.filter((host) => saves.some(({ url }) => hostsIn([url])[0] !== host));
    const invalidationHosts = [...new Set([...(route.invalidationHosts ?? []), ...others])];
    const purging = { ...route, invalidation: "site" as const, ...(others.length > 0 && { invalidationHosts }) };
    const methods = WRITE_METHODS.filter((method) => route.match.methods?.includes(method) ?? true);
    const added = (like: Route, base: string, paths: string[]): AdviceStep[] | undefined => {
      const name = freeName(base, names);
      names.add(name);
      const match = { ...route.match, paths, methods };
      return additionSteps(route, { ...like, name, match, ttl: ttlSchema.parse({}) });
    };
    const patterns = [...new Set(saves.flatMap(backOfficeOf))];
    const isWhole = (route.match.paths ?? ["/*"]).every(matcherOf(patterns));
    // Only on a route for the whole site does the edge know logins and carts by their names.
    const exceptions = writesOf(evidence, "public")
      .filter((one) => one.route === route && matcherOf(patterns)(one.path))
      .filter(({ url }) => !(patterns.includes("/*") && namesNoEdit(url)));
    const before = exceptions.length > 0 ? added(route, "no-edits", [...new Set(exceptions.map(exceptionOf))]) : [];
    const steps = isWhole ? changeSteps(route, purging) : added(purging, "edits", patterns);
    if (before === undefined || steps === undefined) return [];
    const paths = [...new Set(saves.map(({ path }) => path))];
    return [
      {
        kind: "setting",
        renewsPages: true,
        route: route.name,
        causes: [],
        paths,
        pathCount: paths.length,
        finding: `editors save here, and nothing purges the pages of ${hosts.join(", ") || "this host"}.`,
        steps: [...before, ...steps],
        share: 0,
        price: "After each save, the origin renders every page once more.",
      },
    ];
  });
}

/** `/admin/*` for `/admin/posts/7`, and `/*` for a wiki's `/Tea`, as far as the route reaches. */
function backOfficeOf({ path, route }: RoutedWrite): string[] {
  const folder = `${firstFolderOf(path)}/*`;
  if (isWithin(folder, route)) return [folder];
  const own = route.match.paths?.filter(matcherOf([folder])) ?? [];
  return matcherOf(own)(path) ? own : [path];
}

/** `/api/cart/*` for `/api/cart/7`. Any other path stands for itself. */
function exceptionOf({ url, path, route }: RoutedWrite): string {
  const folders = [...path.matchAll(/(?<=.)\//g)].map(({ index }) => path.slice(0, index + 1));
  const named = folders.find((folder) => namesNoSave(withTarget(url, `${folder}1`)) && isWithin(`${folder}*`, route));
  return named === undefined ? path : `${named}*`;
}

/** The sentences that say how the cached responses at these URLs become new. */
export function renewalOf(urls: readonly string[], what: "pages" | "files", evidence: Evidence): string {
  const purge = (hosts: readonly string[]): string => `\`npx meridian purge --host ${hosts.join(" ") || "HOST"}\``;
  if (what === "files") return `After you replace one, run ${purge(hostsIn(urls))}.`;
  const hosts = pageHostsOf(evidence);
  if (evidence.isPurged) return `The site's purges renew them, and so does ${purge(hosts)}.`;
  const isRenewed = (host: string): boolean =>
    editorsSaves(evidence).some(
      ({ url, route }) =>
        route.invalidation !== "site" || hostsIn([url])[0] === host || anyOf(route.invalidationHosts ?? [])(host),
    );
  const [renewed, others] = [hosts.filter(isRenewed), hosts.filter((host) => !isRenewed(host))];
  const bySave = renewed.length > 0 ? [`An editor's save renews those of ${renewed.join(", ")}.`] : [];
  if (renewed.length > 0 && others.length === 0) return bySave.join("");
  const webhook = `npx meridian token create --name cms --scopes webhook --hosts ${others.join(",") || "HOST"}`;
  return [...bySave, `After a deploy, run ${purge(others)}. A CMS can call a webhook: \`${webhook}\`.`].join(" ");
}
