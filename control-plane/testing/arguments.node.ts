// Validates the arguments of the methods of `meridian/test`, except for a purge (test-purge.ts) and the values that the
// launcher checks. Tests are often plain JavaScript, so no type is trusted. Each error names the method, the value and
// a valid example. An unknown option only causes a warning, unless it looks misspelled: like `fetch`, the methods may
// be given an object with more members, such as a row of a table of cases.

import { inspect } from "node:util";
import { isSlip } from "../../config/runtime/text/slip.ts";

/** The most common options. A misspelling of one throws, whereas any other unknown option only warns. */
const COMMON = ["from", "status", "method", "headers", "body", "since"];
/** The options of `fetch` besides `method`, `headers` and `body`, including those of Node, Workers and Next.js. */
const OF_FETCH =
  "cache credentials integrity keepalive mode priority redirect referrer referrerPolicy signal window dispatcher duplex cf next";

/**
 * The option names of `cdn.fetch` and `cdn.cached`. `fetch` accepts and ignores `status`, so that one object works for
 * both.
 */
export const REQUEST_OPTIONS: readonly string[] = [
  "from",
  "status",
  "method",
  "headers",
  "body",
  ...OF_FETCH.split(" "),
];

const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice("[object ".length, -1);

function shown(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (tagOf(value) === "Promise") return "a promise (is an await missing?)";
  const isBuiltIn = typeof value === "object" && !["Object", "Array", "Null"].includes(tagOf(value));
  return isBuiltIn ? `an object of the class ${tagOf(value)}` : inspect(value, { depth: 1, breakLength: Infinity });
}

export const wrongArgument = (method: string, right: string, given: unknown): TypeError =>
  new TypeError(`${method} takes ${right}, not ${shown(given)}.`);

/** Whether a value is an object of options, and no array, promise, URL or the like. */
export const isOptions = (given: unknown): given is Readonly<Record<string, unknown>> => tagOf(given) === "Object";

/** Whether a value is a URL, also of another realm or library. */
export const isUrl = (given: unknown): given is URL => tagOf(given) === "URL";

const hasOwnText = (given: object): boolean => "toString" in given && `${given}` !== "[object Object]";

/** Reads a path or a URL, or an object whose `toString` gives one. Throws a `TypeError` for anything else. */
export function urlOf(method: string, given: unknown, base: string): URL {
  const isText = typeof given === "string" || isUrl(given) || (isOptions(given) && hasOwnText(given));
  const url = isText && URL.canParse(`${given}`, base) && new URL(`${given}`, base);
  if (url && /^https?:$/.test(url.protocol)) return url;
  throw wrongArgument(method, 'a path such as "/tea" or a URL such as "https://www.example.com/tea"', given);
}

/**
 * Validates an object of options against the `known` names, of which the first is the example in errors. Throws a
 * `TypeError` if it is invalid.
 */
export function optionsOf<Options extends object>(
  method: string,
  given: Options | undefined,
  known: readonly string[],
): Partial<Options> {
  // A falsy value means no options, so that a test can pass `isPost && { method: "POST" }`.
  if (!given) return {};
  if (!isOptions(given)) throw wrongArgument(method, `its options as an object such as { ${known[0]}: ... }`, given);
  const common = known.filter((name) => COMMON.includes(name));
  for (const name of Object.keys(given).filter((each) => !known.includes(each))) {
    const meant = common.find((each) => isSlip(name.toLowerCase(), each));
    if (meant !== undefined) throw new TypeError(`${method} has no option ${name}. Did you mean ${meant}?`);
    const others = known.length > common.length ? ", and the other options of fetch" : "";
    console.warn(`meridian/test: ${method} ignores the option ${name}. It takes ${common.join(", ")}${others}.`);
  }
  const { from, cf } = given;
  if (known.includes("cf") && cf && !isOptions(cf))
    throw wrongArgument(method, 'an object such as { city: "Kyoto" } in cf', cf);
  // An array of coordinates is allowed, because it converts to the text "latitude,longitude".
  if (known.includes("from") && from !== undefined && typeof from !== "string" && !Array.isArray(from))
    throw wrongArgument(method, 'a country such as "JP", an IP address or "latitude,longitude" in from', from);
  return given;
}

/** Throws a `TypeError` unless `status` is absent, or one that a response can have. */
export function checkStatus(method: string, status: unknown): void {
  if (status === undefined || (Number.isInteger(status) && Number(status) >= 200 && Number(status) <= 599)) return;
  throw wrongArgument(method, "a whole number from 200 to 599 in status", status);
}

const isJson = (value: unknown): boolean =>
  isOptions(value) || Array.isArray(value)
    ? Object.values(value).every(isJson)
    : ["String", "Boolean", "Null", "Undefined"].includes(tagOf(value)) || Number.isFinite(value);

/**
 * Throws a `TypeError` unless `env` is absent or has only JSON values. The error quotes no value, which may be a
 * secret.
 */
export function checkEnv(env: unknown = {}): void {
  if (!isOptions(env)) throw new TypeError('startCdn takes an object such as { API_KEY: "secret" } in env.');
  const wrong = Object.keys(env).find((name) => !isJson(env[name]));
  if (wrong !== undefined)
    throw new TypeError(`startCdn takes a text, a JSON value, or an object with methods in env.${wrong}.`);
}
