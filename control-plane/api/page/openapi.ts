// The OpenAPI document of the API, made from the declarations of its routes (../route.ts). Their schemas become JSON
// Schema, which OpenAPI 3.1 uses. A schema with an `id` becomes a component of that name.

import * as z from "zod";
import { PROBLEMS, type ProblemCode } from "../problems.ts";
import type { ApiRoute, RouteResponse } from "../route.ts";
import { ROUTES } from "../routes.ts";
import { problemSchema } from "../schemas.ts";
import { constraintsOf, type JsonSchema } from "../type-text.ts";

/** Problems of every route that needs a token. */
const OF_TOKENS = [
  "token-missing",
  "token-unknown",
  "token-expired",
  "tokens-unverifiable",
  "scope-missing",
  "cross-site",
  "too-many-requests",
  "daily-limit",
] as const satisfies readonly ProblemCode[];

type Members = Readonly<Record<string, JsonSchema>>;

/**
 * Whether a schema is for a request (`input`) or a response (`output`). A member with a default is optional only in a
 * request.
 */
type Direction = "input" | "output";

/** Converts Zod schemas to JSON Schema, and collects those with an `id` as OpenAPI components. */
class Components {
  readonly schemas: Record<string, JsonSchema> = {};

  /** Converts a Zod schema to JSON Schema, or to a reference if it has an `id`. */
  of(schema: z.ZodType, io: Direction): JsonSchema {
    // The schema is wrapped in an object, because Zod emits a reference to its `id` only for a member.
    const whole = z.toJSONSchema(z.object({ it: schema }), { io, override: ({ jsonSchema }) => simplify(jsonSchema) });
    const { $defs = {}, properties = {} } = JSON.parse(
      JSON.stringify(whole).replaceAll('"#/$defs/', '"#/components/schemas/'),
    ) as { readonly $defs?: Members; readonly properties?: Members };
    for (const [name, { id: _id, ...definition }] of Object.entries($defs))
      this.schemas[name] = forGenerators(definition);
    return properties.it ?? {};
  }

  /** Converts an object schema's members to OpenAPI parameters. */
  parameters(schema: z.ZodObject | undefined, place: "query" | "path"): object[] {
    if (schema === undefined) return [];
    const { properties = {}, required = [] } = this.of(schema, "input") as {
      readonly properties?: Members;
      readonly required?: readonly string[];
    };
    return Object.entries(properties).map(([name, { description, ...type }]) => ({
      name,
      in: place,
      required: required.includes(name),
      ...(description !== undefined && { description }),
      schema: type,
    }));
  }

  content(content: RouteResponse["content"]): object {
    return Object.fromEntries(
      Object.entries(content).map(([type, { schema }]) => [type, { schema: this.of(schema, "output") }]),
    );
  }
}

/** Adapts an OpenAPI component for type generators such as openapi-typescript. */
function forGenerators(component: JsonSchema): JsonSchema {
  if (component.properties === undefined) return component;
  const properties: Record<string, JsonSchema> = {};
  for (const [member, { default: usual, ...schema }] of Object.entries(component.properties as Members)) {
    // The default goes into the description, because generators treat a member with `default` as required.
    const description = [schema.description, constraintsOf({ default: usual })].filter(Boolean).join(". ");
    properties[member] = description === "" ? schema : { ...schema, description };
  }
  return { ...component, properties };
}

/** Removes noise from a schema: the safe-integer bounds that Zod adds, and the pattern of a date-time. */
function simplify(schema: z.core.JSONSchema.BaseSchema): void {
  if (schema.minimum === Number.MIN_SAFE_INTEGER) delete schema.minimum;
  if (schema.maximum === Number.MAX_SAFE_INTEGER) delete schema.maximum;
  if (schema.format === "date-time") delete schema.pattern;
}

/** Builds the OpenAPI document. Throws if a schema cannot be written as JSON Schema. */
export function openApiDocument(routes: readonly ApiRoute[]): object {
  const components = new Components();
  const paths: Record<string, Record<string, object>> = {};
  for (const route of routes)
    paths[route.path] = { ...paths[route.path], [route.method]: operation(route, components) };
  return {
    openapi: "3.1.0",
    info: {
      title: "Meridian control API",
      version: "1",
      description:
        "Purges, regions, statistics and explanations of a Meridian deployment. Errors are RFC 9457 problems with a stable `code`.",
      license: { name: "MIT" },
    },
    servers: [{ url: "/" }],
    paths,
    components: { securitySchemes: { token: { type: "http", scheme: "bearer" } }, schemas: components.schemas },
  };
}

function operation(route: ApiRoute, components: Components): object {
  const { access, summary, description, query, parameters, body, line, responses } = route;
  const isPublic = access === "public";
  const token = isPublic ? "No token." : `Requires a token with the scope ${access.join(" or ")}.`;
  const lines = line === undefined ? "" : ` Each line of the response is a ${nameOf(components.of(line, "output"))}.`;
  const allResponses: Readonly<Record<string, RouteResponse>> = { ...problemResponses(route), ...responses };
  return {
    // Generated clients name their methods after `operationId`, so the names in `ROUTES` are public.
    operationId: Object.entries(ROUTES).find(([, declared]) => declared === route)?.[0],
    summary,
    description: [description, token].filter(Boolean).join(" ") + lines,
    security: isPublic ? [] : [{ token: [] }],
    parameters: [...components.parameters(parameters, "path"), ...components.parameters(query, "query")],
    ...(body !== undefined && {
      requestBody: { required: true, content: { "application/json": { schema: components.of(body, "input") } } },
    }),
    responses: Object.fromEntries(
      Object.entries(allResponses).map(([status, { description, content }]) => [
        status,
        { description, content: components.content(content) },
      ]),
    ),
  };
}

const nameOf = ({ $ref }: JsonSchema): string => String($ref).replace(/^.*\//, "");

function problemResponses({ access, isForAllHosts, problems, query }: ApiRoute): Record<string, RouteResponse> {
  const codes: ProblemCode[] = [...problems, "internal"];
  if (access !== "public") codes.push(...OF_TOKENS);
  if (isForAllHosts) codes.push("host-not-allowed");
  if (query !== undefined) codes.push("malformed-query");
  const byStatus = Map.groupBy(new Set(codes), (code) => PROBLEMS[code].status);
  return Object.fromEntries(
    [...byStatus].map(([status, of]) => [
      status,
      {
        description: of.map((code) => `\`${code}\`: ${PROBLEMS[code].title}`).join("; "),
        content: { "application/problem+json": { schema: problemSchema } },
      },
    ]),
  );
}
