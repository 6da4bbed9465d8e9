// Translates Cloudflare's purge call to ours, and our problems to Cloudflare's response envelope. The body is converted
// to ours, so that scopes, limits and normalization are in one place. Tokens are checked elsewhere. The wider meaning
// always wins: a prefix covers both schemes, as at Cloudflare, and headers that select one variant of a file are
// ignored, because our purges cover all variants.

import * as z from "zod";
import type { Config } from "../../../config/schema/schema.ts";
import type { Receipt } from "../../hub/commands.ts";
import { readJsonAs } from "../json-body.ts";
import type { ApiProblem, ProblemCode } from "../problems.ts";
import { type PurgeBody, readPurgeValue } from "../purges/purge-body.ts";

const texts = z.array(z.string()).optional();

/** The body of `purge_cache`. An unknown member is rejected: a misspelt one must not purge less than was meant. */
const bodySchema = z.strictObject({
  files: z
    .array(
      z.union([z.string(), z.strictObject({ url: z.string(), headers: z.record(z.string(), z.string()).optional() })]),
    )
    .optional(),
  tags: texts,
  prefixes: texts,
  hosts: texts,
  purge_everything: z.boolean().optional(),
});

/**
 * Parses the body of Cloudflare's purge call. `severity` is soft for `invalidate_cache`. Problems: malformed-body,
 * too-many-scopes, invalid-body.
 */
export function readCloudflarePurge(text: string, severity: "soft" | "hard", aliases: Config["aliases"]): PurgeBody {
  const parsed = readJsonAs(bodySchema, text);
  if (parsed.kind === "problem") return parsed;
  const { files, prefixes, purge_everything: everything, ...same } = parsed.value;
  return readPurgeValue(
    {
      ...same,
      urls: files?.map((file) => (typeof file === "string" ? file : file.url)),
      prefixes: prefixes?.map(withoutScheme),
      everything,
      soft: severity === "soft",
    },
    aliases,
  );
}

/**
 * Turns the prefix `host/path` into `//host/path`, which covers both schemes, as at Cloudflare. An explicit scheme is
 * kept.
 */
const withoutScheme = (prefix: string): string =>
  /^(?:[a-z][a-z0-9+.-]*:)?\/\//i.test(prefix) ? prefix : `//${prefix}`;

interface CloudflareError {
  readonly code: number;
  readonly message: string;
  readonly source?: { readonly pointer: string };
}

/** Cloudflare's envelope around every response. `state` is our addition: the receipt's state. */
export interface CloudflareResponse {
  readonly success: boolean;
  readonly errors: readonly CloudflareError[];
  readonly messages: readonly CloudflareError[];
  readonly result: { readonly id: string; readonly state: Receipt["state"] } | null;
}

/** The response for a purge that a hub accepted, with an optional note and warnings for the client. */
export const cloudflareReceipt = (
  { id, state }: Receipt,
  note?: string,
  warnings: readonly { readonly detail: string }[] = [],
): CloudflareResponse => ({
  success: true,
  errors: [],
  messages: [
    ...(note === undefined ? [] : [{ code: 202, message: note }]),
    ...warnings.map(({ detail }) => ({ code: 200, message: detail })),
  ],
  result: { id, state },
});

/**
 * Cloudflare's list of zones, with one zone of the requested name. Later pages are empty, because Cloudflare's SDK
 * reads until it gets an empty page.
 */
export function cloudflareZones(name = "meridian", page = "1"): object {
  const result = page === "1" ? [{ id: "0".repeat(32), name, status: "active" }] : [];
  const info = { page: Number(page), per_page: 20, count: result.length, total_count: 1, total_pages: 1 };
  return { success: true, errors: [], messages: [], result, result_info: info };
}

/** The response for a problem, with Cloudflare's code if it has one of that meaning, else the HTTP status. */
export function cloudflareProblem(what: ApiProblem): {
  readonly status: number;
  readonly response: CloudflareResponse;
} {
  const nothing = what.errors?.length === 1 && what.errors[0]?.pointer === "";
  const { status, code } = nothing ? NOTHING_TO_PURGE : statusAndCodeOf(what);
  const errors: readonly CloudflareError[] = nothing
    ? [{ code, message: "at least one of files, tags, prefixes and hosts, or purge_everything: true" }]
    : (what.errors?.map(({ pointer, detail }) => ({
        code,
        message: detail,
        source: { pointer: cloudflarePointer(pointer) },
      })) ?? [{ code, message: what.detail }]);
  return { status, response: { success: false, errors, messages: [], result: null } };
}

const NOTHING_TO_PURGE = { status: 400, code: 1012 };

const ERROR_CODES: Partial<Record<ProblemCode, { readonly status: number; readonly code: number }>> = {
  "malformed-body": { status: 400, code: 6007 },
  "malformed-field": { status: 400, code: 6003 },
  "invalid-body": { status: 400, code: 400 },
  "token-missing": { status: 401, code: 10000 },
  "token-unknown": { status: 401, code: 10000 },
  "scope-missing": { status: 403, code: 9109 },
  "host-not-allowed": { status: 403, code: 9109 },
  "not-found": { status: 404, code: 7003 },
  "method-not-allowed": { status: 405, code: 7001 },
  "too-many-requests": { status: 429, code: 1134 },
};

const statusAndCodeOf = ({ code, status }: ApiProblem): { readonly status: number; readonly code: number } =>
  ERROR_CODES[code] ?? { status, code: status };

/** Rewrites an error's JSON pointer with Cloudflare's member names: `/urls/3` becomes `/files/3`. */
const cloudflarePointer = (pointer: string): string =>
  pointer.replace(/^\/urls\b/, "/files").replace(/^\/everything\b/, "/purge_everything");
