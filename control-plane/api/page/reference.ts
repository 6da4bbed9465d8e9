// The API's reference as one page, made from the OpenAPI document alone: every route with its parameters, an example to
// copy, its responses and errors, then all types. It has no script, and no text that is not in the document.

import { constraintsOf, declarationOf, type JsonSchema, typeText } from "../type-text.ts";

type Content = Readonly<Record<string, { readonly schema: JsonSchema }>>;

interface DocumentedRoute {
  readonly summary: string;
  readonly description: string;
  readonly security: readonly object[];
  readonly parameters?: readonly {
    readonly name: string;
    readonly in: string;
    readonly required?: boolean;
    readonly schema: JsonSchema;
  }[];
  readonly requestBody?: { readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly description: string; readonly content: Content }>>;
}

/** The part of an OpenAPI document that the page shows. */
export interface ApiDocument {
  readonly info: { readonly title: string; readonly description: string };
  readonly paths: Readonly<Record<string, Readonly<Record<string, DocumentedRoute>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, JsonSchema>> };
}

const escaped = (text: string): string =>
  text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;").replaceAll('"', "&quot;");
const prose = (text: string): string => escaped(text).replaceAll(/`([^`]+)`/g, "<code>$1</code>");

export function referencePage({ info, paths, components }: ApiDocument): string {
  const { schemas } = components;
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, route]) => ({ name: `${method.toUpperCase()} ${path}`, path, route })),
  );
  const linked = linker(new Set(Object.keys(schemas)));
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escaped(info.title)}</title>
<style>${REFERENCE_STYLE}</style>
</head>
<body>
<header>
<h1>${escaped(info.title)}</h1>
<p>${prose(info.description)}</p>
<p>Send a token as <code>Authorization: Bearer TOKEN</code>. The examples are for bash. <a href="/v1/openapi.json">OpenAPI document</a></p>
</header>
<nav aria-label="Routes and types"><ul>
${routes.map(({ name, route }) => `<li><a href="#${idOf(name)}">${escaped(name)}</a> ${prose(route.summary)}</li>`).join("\n")}
</ul></nav>
<main>
${routes.map((each) => routeSection(each, schemas, linked)).join("\n")}
<h2 id="types">Types</h2>
${Object.entries(schemas)
  .map(
    ([name, schema]) =>
      `<section id="${name}"><h3>${name}</h3><pre>${linked(declarationOf(name, schema))}</pre></section>`,
  )
  .join("\n")}
</main>
</body>
</html>
`;
}

interface NamedRoute {
  readonly name: string;
  readonly path: string;
  readonly route: DocumentedRoute;
}

function routeSection(
  { name, path, route }: NamedRoute,
  schemas: ApiDocument["components"]["schemas"],
  linked: Linker,
): string {
  const { parameters = [], requestBody, responses } = route;
  const body = requestBody?.content["application/json"]?.schema;
  const rows = parameters.map(({ name: parameter, in: place, required, schema }) => {
    const about = [schema.description, constraintsOf(schema)].filter(Boolean).join(". ");
    return `<tr><td><code>${escaped(parameter)}</code></td><td>${place}${required ? ", required" : ""}</td><td><code>${linked(typeText(schema))}</code></td><td>${prose(about)}</td></tr>`;
  });
  const responseRows = Object.entries(responses)
    .sort()
    .map(([status, { description, content }]) => {
      const types = Object.entries(content).map(([type, { schema }]) =>
        type.endsWith("json") ? `<code>${linked(typeText(schema))}</code>` : `<code>${escaped(type)}</code>`,
      );
      return `<tr><td>${status}</td><td>${types.join(" ")}</td><td>${prose(description)}</td></tr>`;
    });
  return `<section id="${idOf(name)}">
<h2>${escaped(name)}</h2>
<p>${prose(route.summary)}. ${linked(route.description)}</p>
<pre>${escaped(commandFor({ name, path, route }, schemas))}</pre>
${rows.length === 0 ? "" : `<table><tr><th>Parameter<th>In<th>Type<th></tr>${rows.join("")}</table>`}
${body === undefined ? "" : `<p>Body: <code>${linked(typeText(body))}</code></p>`}
<table><tr><th>Status<th>Answer<th></tr>${responseRows.join("")}</table>
</section>`;
}

/** A curl command for a route, with the document's example values. */
function commandFor({ name, path, route }: NamedRoute, schemas: ApiDocument["components"]["schemas"]): string {
  const { parameters = [], requestBody, security } = route;
  const exampleOf = ({ name: parameter, schema }: (typeof parameters)[number]) =>
    String(schema.example ?? parameter.toUpperCase());
  const filled = parameters
    .filter((parameter) => parameter.in === "path")
    .reduce((text, parameter) => text.replace(`{${parameter.name}}`, exampleOf(parameter)), path);
  const query = parameters
    .filter((parameter) => parameter.in === "query" && parameter.required)
    .map((parameter) => `${parameter.name}=${encodeURIComponent(exampleOf(parameter))}`);
  const body = requestBody?.content["application/json"]?.schema;
  const example = body && schemas[typeText(body)]?.example;
  return [
    `curl ${name.startsWith("POST") && example === undefined ? "-X POST " : ""}"$API${filled}${query.length > 0 ? `?${query.join("&")}` : ""}"`,
    ...(security.length > 0 ? ['-H "Authorization: Bearer $TOKEN"'] : []),
    ...(example === undefined ? [] : ["-H 'Content-Type: application/json'", `-d '${JSON.stringify(example)}'`]),
  ].join(" \\\n  ");
}

const idOf = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, "-")
    .replace(/-$/, "");

type Linker = (code: string) => string;

/** Escapes code, and links the names of types outside comments and strings to their declarations. */
const linker =
  (names: ReadonlySet<string>): Linker =>
  (code) =>
    code
      // Removes keywords that only a compiler needs.
      .replaceAll(/\breadonly | \| undefined(?=;)|^export /gm, "")
      .split("\n")
      .map((line) =>
        /^\s*\/\*\*/.test(line)
          ? `<i>${escaped(line)}</i>`
          : escaped(line).replaceAll(/(?<!&quot;|type )\b[A-Z]\w+\b/g, (name) =>
              names.has(name) ? `<a href="#${name}">${name}</a>` : name,
            ),
      )
      .join("\n");

// The style of the reference page. It follows the reader's light or dark setting, and needs no font or image.

const REFERENCE_STYLE = `
:root { color-scheme: light dark; --line: light-dark(#d8dce2, #3a4048); --code: light-dark(#f4f6f8, #1d2127); --soft: light-dark(#5a6472, #9aa4b2); }
body { margin: 0 auto; max-width: 60rem; padding: 1.5rem; font: 16px/1.5 system-ui, sans-serif; background: light-dark(#fff, #14171b); color: light-dark(#1a1f26, #e6e9ee); }
h1 { margin: 0; font-size: 1.75rem; }
h2 { margin: 3rem 0 .5rem; padding-top: 1rem; border-top: 1px solid var(--line); font: 600 1.1rem/1.4 ui-monospace, monospace; overflow-wrap: anywhere; }
h3 { margin: 2rem 0 .5rem; font-size: 1rem; }
a { color: light-dark(#0b5cad, #7ab8ff); }
nav ul { padding: 0; list-style: none; columns: 22rem; font-size: .9rem; }
nav li { break-inside: avoid; margin: .2rem 0; color: var(--soft); }
nav a { font-family: ui-monospace, monospace; }
code, pre { font: .85em/1.5 ui-monospace, monospace; }
pre { margin: .75rem 0; padding: .75rem 1rem; white-space: pre-wrap; overflow-wrap: anywhere; border-radius: 6px; background: var(--code); }
pre i { color: var(--soft); font-style: normal; }
table { width: 100%; margin: .75rem 0; border-collapse: collapse; font-size: .9rem; }
th, td { padding: .35rem .75rem .35rem 0; border-bottom: 1px solid var(--line); text-align: left; vertical-align: top; }
td { overflow-wrap: anywhere; }
td:first-child, td:nth-child(2):not(:last-child) { overflow-wrap: normal; }
th { color: var(--soft); font-weight: 500; }
td:last-child { width: 50%; }
`;
