// The arguments and results of calls between a test and the runtime, as JSON: a test calls bindings, and the team's code
// calls the test's stubs. Bodies are read whole. JSON, because the test may run on another Node than its launcher.

import type { Chain, Outcome, Packed } from "./test-run.ts";

/**
 * Marks an argument that stands for the result of calls on a binding, such as a prepared statement of D1. The member
 * under this symbol holds those calls as a `Chain`.
 */
export const CHAIN: unique symbol = Symbol("chain");

const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice("[object ".length, -1);

/** A body's bytes, in base64. */
async function textOf(body: unknown): Promise<string | null> {
  if (body === null) return null;
  return new Uint8Array(await new Response(body as Blob).arrayBuffer()).toBase64();
}

export async function pack(value: unknown): Promise<Packed> {
  if (value === undefined) return ["undefined"];
  if (typeof value === "bigint" || (typeof value === "number" && !Number.isFinite(value)))
    return [typeof value, `${value}`];
  if (typeof value === "function" || typeof value === "symbol")
    throw new TypeError(`a ${typeof value} cannot pass between a test and the CDN`);
  if (value === null || typeof value !== "object") return value as Packed;
  if (CHAIN in value) return ["chain", await value[CHAIN]];
  const kind = ArrayBuffer.isView(value) ? "Uint8Array" : tagOf(value);
  switch (kind) {
    case "Date":
    case "URL":
      return [kind, (value as Date).toJSON()];
    case "ArrayBuffer":
    case "Uint8Array":
    case "Blob":
    case "ReadableStream":
      return [kind, await textOf(value)];
    case "Request": {
      const { url, method, headers, body } = value as Request;
      return [kind, await textOf(body), { method, headers: [...headers] }, url];
    }
    case "Response": {
      const { status, headers, body } = value as Response;
      // `fetch` has already decoded the body in both runtimes, so its encoding and length would be wrong.
      const remaining = [...headers].filter(([name]) => name !== "content-encoding" && name !== "content-length");
      return [kind, await textOf(body), { status, headers: remaining }];
    }
    case "Array":
    case "Set":
    case "Map":
    case "Headers":
      return [kind, ...(await Promise.all([...(value as Iterable<unknown>)].map(pack)))];
    default:
      return [kind, ...(await Promise.all(membersOf(value).map(pack)))];
  }
}

/**
 * An object's members except functions. Inherited ones are included, because the runtime's objects keep their members
 * on the prototype.
 */
function membersOf(object: object): [name: string, value: unknown][] {
  const members: [string, unknown][] = [];
  for (const name in object) members.push([name, Reflect.get(object, name)]);
  return members.filter(([, value]) => typeof value !== "function");
}

/** Restores a packed value. `follow` runs a `Chain` of calls on a binding, and returns the result. */
export function unpack(packed: Packed, follow?: (chain: Chain) => unknown): unknown {
  if (packed === null || typeof packed !== "object") return packed;
  const [kind, ...parts] = packed;
  const [text, init, url] = parts as [string, object, string];
  const body = (): Uint8Array<ArrayBuffer> | null => (text === null ? null : Uint8Array.fromBase64(text));
  const members = (): [string, string][] => parts.map((part) => unpack(part as Packed, follow) as [string, string]);
  const makers: Readonly<Record<string, () => unknown>> = {
    undefined: () => undefined,
    bigint: () => BigInt(text),
    number: () => Number(text),
    chain: () => follow?.(parts[0] as Chain),
    Date: () => new Date(text),
    URL: () => new URL(text),
    ArrayBuffer: () => body()?.buffer,
    Uint8Array: body,
    Blob: () => new Blob([body() ?? ""]),
    ReadableStream: () => new Response(body()).body,
    Request: () => new Request(url, { ...init, body: body() }),
    Response: () => new Response(body(), init),
    Array: members,
    Set: () => new Set(members()),
    Map: () => new Map(members()),
    Headers: () => new Headers(members()),
  };
  return Object.hasOwn(makers, kind) ? makers[kind]?.() : withReaders(Object.fromEntries(members()));
}

/** Adds `text()`, `json()` and the like to an object whose `body` is a stream, such as an object of R2. */
function withReaders(object: Readonly<Record<string, unknown>>): object {
  if (tagOf(object.body) !== "ReadableStream") return object;
  const response = new Response(object.body as ReadableStream);
  const readers = ["text", "json", "arrayBuffer", "bytes", "blob"].map((name) => [
    name,
    { value: () => Reflect.get(response, name).call(response) },
  ]);
  return Object.defineProperties(object, Object.fromEntries(readers));
}

/** Runs `call`, and packs its result or error as JSON for the calling process. Never rejects. */
export const outcomeOf = async (call: () => unknown): Promise<Outcome> =>
  (async () => ({ value: await pack(await call()) }))().catch((error: unknown) => ({
    error: error instanceof Error ? error.message : String(error),
  }));

/** Unpacks the result of a call between a test and the runtime, or throws the call's error. */
export function resultOf(outcome: Outcome): unknown {
  if ("error" in outcome) throw new Error(outcome.error);
  return unpack(outcome.value);
}
