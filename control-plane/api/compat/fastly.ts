// Translates Fastly's purge calls to ours, and our problems to its format. Surrogate keys are tags. A URL covers both
// schemes, since Fastly's own cache key has none. It decides nothing about tokens.

import * as z from "zod";
import { readShape } from "../../../config/runtime/text/read-shape.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { readJson } from "../json-body.ts";
import { type ApiProblem, type ProblemCode, problem, type Result, refusedFor } from "../problems.ts";
import { type PurgeBody, readPurgeValue } from "../purges/purge-body.ts";

/** The target of one of Fastly's calls. */
export type FastlyPurge =
  | { readonly kind: "key"; readonly key: string }
  | { readonly kind: "keys"; readonly body: string; readonly header: string | undefined }
  /** `target` is the part after `/purge/` in the request, with its query. */
  | { readonly kind: "url"; readonly target: string }
  | { readonly kind: "everything" };

/** The error for `POST /purge` without a URL, whose sender probably meant our own purge route. */
const NO_URL = "send JSON to POST /v1/purges; this path is Fastly's, and needs a URL after /purge/";

const keysSchema = z.strictObject({ surrogate_keys: z.array(z.string()).optional() });

/**
 * Parses one of Fastly's purge calls. A purge of everything is always hard, as with Fastly. Problems: malformed-body,
 * too-many-scopes, invalid-body.
 */
export function readFastlyPurge(call: FastlyPurge, soft: boolean, aliases: Config["aliases"]): PurgeBody {
  switch (call.kind) {
    case "everything":
      return readPurgeValue({ everything: true }, aliases);
    case "key":
      return readPurgeValue({ tags: [call.key], soft }, aliases);
    case "url":
      if (call.target === "") return refusedFor(problem("invalid-body", NO_URL));
      return readPurgeValue({ urls: [withoutScheme(call.target)], soft }, aliases);
    case "keys": {
      const named = readKeys(call.body, call.header);
      if (named.kind === "problem") return named;
      return readPurgeValue({ tags: named.value, soft }, aliases);
    }
  }
}

/** Turns `https://host/path`, `//host/path` or `host/path` into `//host/path`. */
const withoutScheme = (target: string): string => `//${target.replace(/^(?:https?:)?\/*/i, "")}`;

/** Returns the distinct surrogate keys from a request's body and `Surrogate-Key` header. */
function readKeys(body: string, header: string | undefined): Result<readonly string[]> {
  const listed = (header ?? "").split(/ +/).filter((key) => key !== "");
  if (body.trim() === "") return named(listed);
  const json = readJson(body);
  if (json.kind === "problem") return json;
  const parsed = readShape(keysSchema, json.value);
  if (!parsed.success) {
    return refusedFor(problem("invalid-body", 'the body must be {"surrogate_keys": ["key", ...]}'));
  }
  return named([...(parsed.data.surrogate_keys ?? []), ...listed]);
}

function named(keys: readonly string[]): Result<readonly string[]> {
  if (keys.length > 0) return { kind: "value", value: [...new Set(keys)] };
  return refusedFor(
    problem("invalid-body", "give at least one surrogate key, in the body or in the field Surrogate-Key"),
  );
}

/** A problem in Fastly's format. `code` is ours, and stable. */
export function fastlyProblem(what: ApiProblem): {
  readonly status: number;
  readonly response: { readonly msg: string; readonly detail: string; readonly code: ProblemCode };
} {
  const first = what.errors?.[0];
  const detail = first === undefined ? what.detail : `${errorPrefix(first.pointer)}${first.detail}`;
  // Fastly does not use 422.
  const status = what.code === "invalid-body" ? 400 : what.status;
  return { status, response: { msg: what.title, detail, code: what.code } };
}

/**
 * Turns the JSON pointer `/tags/3` into the error prefix `surrogate key 3: `. Other pointers give no prefix, because
 * their requests purge only one target.
 */
const errorPrefix = (pointer: string): string =>
  pointer.replace(/^\/tags\/(\d+)$/, "surrogate key $1: ").replace(/^\/.*$/, "");
