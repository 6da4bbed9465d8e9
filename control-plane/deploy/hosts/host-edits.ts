// Adds a first deployment's hosts to the text of wrangler's file and of the configuration. Pure. Comments, layout, line
// ends and a byte order mark stay as they are. It parses neither language, so write-hosts.node.ts reads each result
// with the real reader before it replaces a file.

import type { WrittenRoute } from "../../../config/deployment/platform-settings.ts";
import { CONTROL_HOST_VARIABLE, type PublicRoute } from "../../../config/deployment/public-routes.ts";

/** The settings to write into one environment of wrangler's file. */
export interface HostSettings {
  readonly routes: readonly PublicRoute[];
  /** The `account_id`. Present only if the login has several accounts. */
  readonly accountId?: string | undefined;
  /** The control host, to be written as a variable. Absent if the configuration names it. */
  readonly controlVariable?: string | undefined;
}

/** A route as wrangler's file has it. */
export const writtenRoute = ({ pattern, kind, zone }: PublicRoute): Exclude<WrittenRoute, string> =>
  kind === "domain" ? { pattern, custom_domain: true } : { pattern, zone_name: zone };

const members = (object: object, separator: string, key: (name: string) => string = String): string =>
  Object.entries(object)
    .map(([name, value]) => `${key(name)}${separator}${JSON.stringify(value)}`)
    .join(", ");

const lineEndOf = (text: string): string => (text.includes("\r\n") ? "\r\n" : "\n");

const routeLines = (routes: readonly PublicRoute[]): string[] => [
  "routes = [",
  ...routes.map((route) => `  { ${members(writtenRoute(route), " = ")} },`),
  "]",
];

const accountLines = ({ accountId }: HostSettings): string[] => (accountId ? [`account_id = "${accountId}"`] : []);

const variableLine = (host: string): string => `${CONTROL_HOST_VARIABLE} = "${host}"`;

export const tomlLines = (hosts: HostSettings): string[] => [
  ...accountLines(hosts),
  "workers_dev = false",
  ...routeLines(hosts.routes),
  ...(hosts.controlVariable ? [`vars.${variableLine(hosts.controlVariable)}`] : []),
];

const TABLE = /^[ \t]*\[\[?([\w."' -]+)\]\]?[ \t]*(?:#.*)?(?:\r?\n|$(?![\s\S]))/gm;

/** Matches the commented-out example routes that `init` writes. The real hosts replace them. */
const EXAMPLE =
  /^# workers_dev = false\r?\n# routes = \[\r?\n(?:# {3}\{ pattern = "(?:www|cdn-control)\.example\.com.*\r?\n){2}# \]\r?\n/m;

/**
 * Replaces the lines between a table's header and the next; undefined if there is no such table. An empty name means
 * the top level.
 */
function inTable(text: string, name: string, edit: (body: string) => string): string | undefined {
  const headers = [...text.matchAll(TABLE)];
  const own = headers.find(([, written = ""]) => written.replace(/["' ]/g, "") === name);
  if (own === undefined && name !== "") return undefined;
  const start = own === undefined ? 0 : own.index + own[0].length;
  const end = headers.find(({ index }) => index >= start)?.index ?? text.length;
  return text.slice(0, start) + edit(text.slice(start, end)) + text.slice(end);
}

/** The TOML with these settings in an environment; undefined if it has no table for that. */
export function tomlWithHosts(whole: string, environment: string | undefined, hosts: HostSettings): string | undefined {
  const [mark, end] = [whole.startsWith("\uFEFF") ? "\uFEFF" : "", lineEndOf(whole)];
  const text = whole.slice(mark.length) + (whole.endsWith("\n") ? "" : end);
  const table = environment === undefined ? "" : `env.${environment}`;
  const { controlVariable } = hosts;
  const variable = controlVariable && variableLine(controlVariable);
  const withTable = variable && inTable(text, table ? `${table}.vars` : "vars", (body) => variable + end + body);
  const edited = inTable(withTable || text, table, (before) => {
    let body = before;
    const added = accountLines(hosts);
    /** Replaces a setting in place, or adds `lines` if it is missing. */
    const set = (present: RegExp, replace: (start: string, rest: string) => string, lines: readonly string[]): void => {
      if (present.test(body)) body = body.replace(present, (_, start: string, rest: string) => replace(start, rest));
      else added.push(...lines);
    };
    const routes = routeLines(hosts.routes);
    set(/^([ \t]*workers_dev[ \t]*=[ \t]*)(true|false)/m, (start) => `${start}false`, ["workers_dev = false"]);
    set(/^([ \t]*)(routes[ \t]*=[ \t]*\[\s*\])/m, (start) => start + routes.join(end + start), routes);
    if (variable && !withTable) {
      const inline = (start: string, rest: string): string => `${start} ${variable}${rest ? " }" : ", "}`;
      set(/^([ \t]*vars[ \t]*=[ \t]*\{)[ \t]*(\}?)/m, inline, [`vars.${variable}`]);
    }
    const block = added.map((line) => line + end).join("");
    if (EXAMPLE.test(body)) return body.replace(EXAMPLE, () => block);
    return body.replace(/^(?:[\s\S]*?(?<=^|\n)[ \t]*name[ \t]*=.*\r?\n)?/, (start) => start + block);
  });
  return edited && mark + edited;
}

/**
 * Inserts `lines` as the first members of the object whose `{` ends the match of `opening`, indented like its present
 * first member.
 */
function withMembers(text: string, opening: RegExp, lines: readonly string[]): string | undefined {
  const found = opening.exec(text);
  if (found === null) return undefined;
  const at = found.index + found[0].length;
  const [, comment = "", start = " "] =
    /^([ \t]*(?:\/\/.*)?)(?:\r?\n(?=\r?\n))*(\r?\n[ \t]*)/.exec(text.slice(at)) ?? [];
  const after = at + comment.length;
  return text.slice(0, after) + lines.map((line) => `${start}${line},`).join("") + text.slice(after);
}

const JSON_OPENING = /^(?:\s|\/\/[^\n]*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)*\{/;

/** Like `tomlWithHosts` for wrangler.json and wrangler.jsonc, but only for the main environment. */
export function jsonWithHosts(text: string, { routes, accountId, controlVariable }: HostSettings): string | undefined {
  if (controlVariable !== undefined) return undefined;
  const list = routes.map((route) => `{ ${members(writtenRoute(route), ": ", JSON.stringify)} }`).join(", ");
  const account = accountId ? [`"account_id": "${accountId}"`] : [];
  return withMembers(text, JSON_OPENING, [...account, '"workers_dev": false', `"routes": [${list}]`]);
}

/**
 * Adds `controlHost` to the text of a configuration file. Undefined unless the text is JSON, or has `export default {`
 * or `defineConfig({`.
 */
export function configurationWithControlHost(text: string, host: string): string | undefined {
  const opening = /^(?![ \t\uFEFF]*(?:\/\/|\/?\*)).*?(?:\bexport default\s*|\bdefineConfig\(\s*)\{/m;
  return (
    withMembers(text, JSON_OPENING, [`"controlHost": "${host}"`]) ??
    withMembers(text, opening, [`controlHost: "${host}"`])
  );
}
