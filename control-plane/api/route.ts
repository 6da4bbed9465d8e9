// Routes as data: method, path, access, inputs and responses. The API mounts its routes from these declarations and the
// CLI calls them, so an incompatible change is a compile error in the CLI. **Decided: no `hc` (Hono's typed client).**
// It would need workerd's types in Node's files, and cannot read a response line by line.

import type { z } from "zod";
import type { Frozen } from "../../config/runtime/frozen.ts";
import type { AccessScope } from "../../config/schema/control-access.ts";
import type { ProblemCode } from "./problems.ts";

/** A response in the OpenAPI document: a schema per media type. */
export interface RouteResponse {
  readonly description: string;
  readonly content: Readonly<Record<string, { readonly schema: z.ZodType }>>;
}

export interface ApiRoute {
  readonly method: "get" | "post";
  /** In OpenAPI syntax: `/v1/purges/{id}`. */
  readonly path: string;
  /** A short imperative, such as "List tokens". */
  readonly summary: string;
  /** Details beyond `summary`, in whole sentences. */
  readonly description?: string;
  /** The scopes of which a token needs one. `public` routes need no token. */
  readonly access: readonly AccessScope[] | "public";
  /**
   * Set if the route shows or changes all sites at once. A token that is limited to hosts, prefixes or tags is then
   * refused.
   */
  readonly isForAllHosts?: true;
  readonly query?: z.ZodObject;
  readonly parameters?: z.ZodObject;
  /** The schema of the JSON request body. It needs an `id`, its name among the OpenAPI components. */
  readonly body?: z.ZodType;
  /** Successful responses, by status. */
  readonly responses: Readonly<Record<number, RouteResponse>>;
  /** The schema of one line, if the response is JSON lines. It needs an `id`, its name among the OpenAPI components. */
  readonly line?: z.ZodType;
  /** The route's problem codes, beyond those that all routes with a token or a query have. */
  readonly problems: readonly ProblemCode[];
}

const JSON_TYPE = "application/json";

export const json = <Schema extends z.ZodType>(schema: Schema, description: string) => ({
  description,
  content: { [JSON_TYPE]: { schema } } as { readonly [JSON_TYPE]: { readonly schema: Schema } },
});

/** The schema of a JSON response with this status; undefined if the route has none. */
export const schemaOf = ({ responses }: ApiRoute, status: number): z.ZodType | undefined =>
  responses[status]?.content[JSON_TYPE]?.schema;

type OutputOf<Schema> = Schema extends z.ZodType ? z.output<Schema> : undefined;
type JsonOf<Declared> = Declared extends {
  readonly content: { readonly [JSON_TYPE]: { readonly schema: infer Schema } };
}
  ? OutputOf<Schema>
  : never;

/** The type of a route's parsed query. */
export type QueryOf<R extends ApiRoute> = OutputOf<R["query"]>;
/** The union of the JSON body types of a route's successful responses. */
export type ResponseOf<R extends ApiRoute> = JsonOf<R["responses"][keyof R["responses"]]>;
export type LineOf<R extends ApiRoute> = OutputOf<R["line"]>;

type InputOf<R extends ApiRoute, Part extends "query" | "parameters" | "body"> = R[Part] extends z.ZodType
  ? { readonly [Name in Part]: Frozen<z.input<R[Part]>> }
  : { readonly [Name in Part]?: never };

/** A client's arguments for a call of a route. */
export type Given<R extends ApiRoute> = InputOf<R, "query"> & InputOf<R, "parameters"> & InputOf<R, "body">;

type Values = Readonly<Record<string, unknown>>;

/** The address of a call: the path with its parameters, and the query's values that are given. */
export function addressOf(api: string, path: string, parameters: Values = {}, query: Values = {}): URL {
  const url = new URL(
    path.replaceAll(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(String(parameters[name]))),
    api,
  );
  for (const [name, value] of Object.entries(query)) if (value !== undefined) url.searchParams.set(name, String(value));
  return url;
}
