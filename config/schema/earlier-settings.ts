// Settings of earlier releases, and how each is read. `validate` applies this first, so it holds for configuration
// files and for applied versions alike, and no other code meets an old form. What is not recognised here is left for
// the schema to refuse.

import { LIMITS } from "../limits.ts";
import { isJsonObject, type JsonMembers } from "../runtime/parse-json.ts";
import { normalHost } from "../runtime/url/normal-host.ts";
import type { Report } from "./rules.ts";
import { formatPath } from "./schema-errors.ts";

/** Rewrites outdated settings in their current form, with a notice for each. `input` is not changed. */
export function upgradeSettings(input: unknown): { readonly upgraded: unknown; readonly notices: readonly string[] } {
  if (!isJsonObject(input)) return { upgraded: input, notices: [] };
  const notices: string[] = [];
  const at =
    (...start: PropertyKey[]): Report =>
    (detail, ...path) =>
      notices.push(`${formatPath([...start, ...path])}: ${detail}`);
  const upgraded = { ...input };
  const { routes, origins, memoryMiB, controlHost, aliases } = input;
  if (Array.isArray(routes)) upgraded.routes = routes.map((route, index) => upgradeRoute(route, at("routes", index)));
  if (isJsonObject(origins)) {
    upgraded.origins = Object.fromEntries(
      Object.entries(origins).map(([name, origin]) => [name, upgradeOrigin(origin, at("origins", name))]),
    );
  }
  const { min } = LIMITS.memoryMiB;
  if (typeof memoryMiB === "number" && memoryMiB >= 1 && memoryMiB < min) {
    at("memoryMiB")(`${memoryMiB} is read as ${min}, the least that an isolate needs; write that instead`);
    upgraded.memoryMiB = min;
  }
  // A host with a port is left for the schema to refuse. Normalizing it would drop a default port, which was never
  // allowed here.
  if (typeof controlHost === "string" && !controlHost.includes(":")) {
    upgraded.controlHost = upgradeHost(controlHost, at("controlHost"));
  }
  if (isJsonObject(aliases)) upgraded.aliases = upgradeAliases(aliases, at("aliases"));
  return { upgraded, notices };
}

function upgradeRoute(route: unknown, notice: Report): unknown {
  if (!isJsonObject(route) || typeof route.edgeCopies !== "boolean") return route;
  const { edgeCopies, ...rest } = route;
  if (rest.edgeCache !== undefined) {
    notice("is ignored, because the route has edgeCache; remove it", "edgeCopies");
    return rest;
  }
  const edgeCache = edgeCopies ? "auto" : "never";
  notice(`${edgeCopies} is read as edgeCache: "${edgeCache}"; write that instead`, "edgeCopies");
  return { ...rest, edgeCache };
}

function upgradeOrigin(origin: unknown, notice: Report): unknown {
  if (!isJsonObject(origin)) return origin;
  const upgraded = { ...origin };
  for (const timeout of ["headerTimeoutSeconds", "idleTimeoutSeconds"]) {
    if (origin[timeout] !== 0) continue;
    notice("0 is read as the default, because no response would be in time; remove it", timeout);
    delete upgraded[timeout];
  }
  return upgraded;
}

function upgradeHost(text: string, notice: Report, ...path: PropertyKey[]): string {
  const normal = normalHost(text);
  if (normal.kind === "invalid" || normal.host === text) return text;
  notice(`${JSON.stringify(text)} is read as "${normal.host}"; write that instead`, ...path);
  return normal.host;
}

function upgradeAliases(aliases: JsonMembers, notice: Report): JsonMembers {
  const upgraded = new Map<string, unknown>();
  for (const [alias, site] of Object.entries(aliases)) {
    const from = upgradeHost(alias, notice, alias);
    const to = typeof site === "string" ? upgradeHost(site, notice, alias) : site;
    // Two spellings of one alias point to different sites. Neither is a safe choice, so the aliases stay as written.
    if (upgraded.has(from) && upgraded.get(from) !== to) return aliases;
    if (from === to) notice("is ignored, because it is its own alias; remove it", alias);
    else upgraded.set(from, to);
  }
  return Object.fromEntries(upgraded);
}
