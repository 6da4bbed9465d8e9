// Advises `invalidation: "site"` for the paths where editors were seen to save, and says how cached pages become new.
// The route matches only writes, so it changes nothing about what is cached. A site that purges by itself gets none.

import type { Advice, AdviceStep } from "../../config/runtime/advice.ts";
import { memoizedFor } from "../../config/runtime/memoized.ts";
import { partsOfUrl } from "../../config/runtime/spelling/normal-url.ts";
import { ttlSchema } from "../../config/schema/route-parts.ts";
import type { Route } from "../../config/schema/schema.ts";
import { matchRoute } from "../route/match-route.ts";
import { isIdLike, isWithin, matcherOf, segmentsOf } from "./patterns.ts";
import { additionSteps, freeName } from "./route-steps.ts";
import { SAVE_VERB, type Save } from "./saves.ts";

const WRITE_METHODS = ["POST", "PUT", "PATCH", "DELETE"];

/** The part of the evidence (evidence.ts) that concerns editors. */
interface Evidence {
  readonly routes: readonly Route[];
  readonly isPurged: boolean;
  readonly traffic?: { readonly saves?: readonly Save[] };
}

/** A save on its present route, with the patterns for it and those like it. */
interface RoutedSave extends Save {
  readonly route: Route;
  readonly path: string;
  readonly patterns: readonly string[];
}

/** For example `/admin/posts/*` for `/admin/posts/7/edit`, and `/*` for a wiki's `/Tea`. */
function patternsOf(kind: Save["kind"], path: string): string[] {
  const names = segmentsOf(path);
  const below = (depth: number): string[] => [`${["", ...names.slice(0, depth)].join("/")}/*`];
  const [last = "", id] = [names.at(-1), names.findIndex(isIdLike)];
  const ending = [`*${path.slice(path.lastIndexOf(`/${last}`))}`];
  if (kind === "no-save") return id < 0 ? [path] : id === names.length - 1 ? below(id) : ending;
  if (id >= 0) return below(id);
  if (last === "" || /\.(?:php|cgi|aspx?|jsp|pl)$/.test(last)) return [path];
  const verb = names.findIndex((name) => SAVE_VERB.test(name));
  if (verb >= 0 && verb < names.length - 1) return below(verb + 1);
  if (verb > 0) return ending;
  return kind === "item-save" && verb < 0 ? below(names.length - 1) : [path, ...below(names.length)];
}

function routedSaves({ routes, traffic }: Evidence): RoutedSave[] {
  return (traffic?.saves ?? []).flatMap((save) => {
    const { host, path } = partsOfUrl(save.url);
    const route = WRITE_METHODS.map((method) => matchRoute(routes, { host, path, method })).find(Boolean);
    if (route === undefined || path.includes("*") || save.kind === "announced") return [];
    const patterns = patternsOf(save.kind, path).filter((pattern) => pattern === path || isWithin(pattern, route));
    return [{ ...save, route, path, patterns: patterns.length > 0 ? patterns : [path] }];
  });
}

/** The saves that purge the site's pages, at the latest once the advice is followed. */
export const editorsSaves = memoizedFor((evidence: Evidence): readonly RoutedSave[] => {
  const all = routedSaves(evidence);
  const others = all.filter(({ kind }) => kind === "no-save");
  const isOthers = matcherOf(others.flatMap(({ patterns }) => patterns));
  const mayPurge = ({ invalidation, safePost }: Route): boolean =>
    invalidation === "site" || (!evidence.isPurged && invalidation !== "never" && safePost === "never");
  return all.filter(({ kind, path, route }) => kind !== "no-save" && !isOthers(path) && mayPurge(route));
});

/** A piece of advice for each route on which editors save without a purge. `names`: the route names that are taken. */
export function editorsAdvice(evidence: Evidence, names: Set<string>): Advice[] {
  const unpurged = editorsSaves(evidence).filter(({ route }) => route.invalidation !== "site");
  const others = routedSaves(evidence).filter(({ kind }) => kind === "no-save");
  return [...Map.groupBy(unpurged, ({ route }) => route)].flatMap(([route, saves]): Advice[] => {
    const patterns = fewest(saves);
    const isCovered = matcherOf(patterns);
    const exceptions = fewest(others.filter((one) => one.route === route && isCovered(one.path)));
    const methods = WRITE_METHODS.filter((method) => route.match.methods?.includes(method) ?? true);
    const stepsFor = (name: string, paths: string[], invalidation: Route["invalidation"]): AdviceStep[] | undefined => {
      const added = { ...route, name: freeName(name, names), ttl: ttlSchema.parse({}), invalidation };
      names.add(added.name);
      return additionSteps(route, { ...added, match: { ...route.match, paths, methods } });
    };
    const before = exceptions.length > 0 ? stepsFor("no-edits", exceptions, route.invalidation) : [];
    const steps = stepsFor("edits", patterns, "site");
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
        finding: "editors save here, and nothing purges the pages, lists and feeds that change.",
        steps: [...before, ...steps],
        share: 0,
        price: "After each save, the origin renders every page once more. Files stay cached.",
      },
    ];
  });
}

/** The patterns of these saves, without those that another one covers. */
function fewest(saves: readonly RoutedSave[]): string[] {
  const all = [...new Set(saves.flatMap(({ patterns }) => patterns))];
  return all.filter((one) => !matcherOf(all.filter((other) => other !== one))(one));
}

/** The step that says how cached responses of this URL's host become new. */
export function renewalStep(url: string, what: "pages" | "files", evidence: Evidence): AdviceStep {
  const { hostname } = new URL(url);
  // The host comes from a client, so no character of it may mean something to a shell.
  const host = /^[\w.-]+$/.test(hostname) ? hostname : "HOST";
  const purge = `npx meridian purge --host ${host}`;
  if (what === "files") return { text: "After you replace a file, make it new with:", lines: [purge] };
  if (evidence.isPurged) return { text: "The site's purges make them new. To purge by hand:", lines: [purge] };
  const save = editorsSaves(evidence).find((one) => new URL(one.url).hostname === hostname);
  if (save !== undefined || evidence.routes.some(({ invalidation }) => invalidation === "site")) {
    return { text: `An editor's save makes them new, through a route with invalidation: "site".`, lines: [] };
  }
  return {
    text: "Nothing makes them new yet. If editors save through Meridian, npx meridian top prints a route after the first save. Otherwise give your CMS a webhook, or purge after each build:",
    lines: [`npx meridian token create --name cms --scopes webhook --hosts ${host}`, purge],
  };
}
