// Reads the public surface from a checkout's own modules: settings, commands and flags, the API, exports and metrics.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Command } from "commander";
import { type JsonSchema, type Surface, schemaSurface } from "./surface.ts";

interface Body {
  readonly content?: Readonly<Record<string, { readonly schema?: JsonSchema }>>;
}
interface Operation {
  readonly parameters?: readonly { readonly name: string; readonly required?: boolean }[];
  readonly requestBody?: Body;
  readonly responses: Readonly<Record<string, Body>>;
}
export interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, JsonSchema>> };
}

/** The modules that users import or deploy. */
const ENTRIES = ["config/schema.ts", "config/schema/schema.ts", "control-plane/client/client.web.ts", "edge/worker.ts"];

/** The surface of the checkout at this absolute path, whose control API has this description. */
export async function surfaceOf(checkout: string, api: OpenApi): Promise<Surface> {
  const { configSchema } = await load(checkout, "config/schema/schema.ts");
  const { METRICS } = await load(checkout, "config/runtime/metrics/metric-catalogue.ts");
  const { buildProgram } = await load(checkout, "control-plane/cli/program.node.ts");
  const metrics = Object.entries<{ kind: string; labels: string[] }>(METRICS);
  return {
    ...schemaSurface("settings", configSchema.toJSONSchema({ io: "input", unrepresentable: "any" }), "input"),
    ...Object.fromEntries(flagsOf(await buildProgram(), "command")),
    ...apiSurface(api),
    ...Object.fromEntries(exportsOf(checkout)),
    ...Object.fromEntries(metrics.map(([name, { kind, labels }]) => [`${kind} ${name}`, labels.join(" ")])),
  };
}

const load = (checkout: string, path: string) => import(pathToFileURL(join(checkout, path)).href);

const flagsOf = ({ options, commands }: Command, place: string): [string, string][] => [
  [place, options.flatMap(({ short, long }) => [short ?? [], long ?? []].flat()).join(" ")],
  ...commands.flatMap((one) => [one.name(), ...one.aliases()].flatMap((name) => flagsOf(one, `${place} ${name}`))),
];

function apiSurface({ paths, components }: OpenApi): Surface {
  const surface: Record<string, string> = {};
  const addBody = (title: string, body: Body | undefined, direction: "input" | "output"): void => {
    const anyOf = Object.values(body?.content ?? {}).map(({ schema }) => schema ?? {});
    Object.assign(surface, schemaSurface(title, { anyOf }, direction, components.schemas));
  };
  for (const [path, methods] of Object.entries(paths)) {
    for (const [method, { parameters = [], requestBody, responses }] of Object.entries(methods)) {
      const place = `${method.toUpperCase()} ${path}`;
      const successes = Object.keys(responses).filter((status) => status.startsWith("2"));
      const names = parameters.flatMap(({ name, required }) => (required ? name : [name, `${name}?`]));
      surface[place] = [...successes, ...names].join(" ");
      addBody(`${place} request`, requestBody, "input");
      for (const status of successes) addBody(`${place} ${status}`, responses[status], "output");
    }
  }
  return surface;
}

/** Names are read from the source, because types have no value and Node cannot load the Worker. */
function exportsOf(checkout: string): [string, string][] {
  const read = (path: string): string => readFileSync(join(checkout, path), "utf8");
  const namesIn = (path: string): string[] =>
    [...read(path).matchAll(/^export (?:(?:type )?\{([^}]*)\}|(default)|(?:async )?\w+ (\w+))/gm)].flatMap(
      ([, list, byDefault, declared]) => (list ?? byDefault ?? declared)?.match(/\w+(?=\s*(?:,|$))/g) ?? [],
    );
  return [
    ["exports package.json", Object.keys(JSON.parse(read("package.json")).exports ?? {}).join(" ")],
    ...ENTRIES.map((path): [string, string] => [`exports ${path}`, namesIn(path).join(" ")]),
  ];
}
