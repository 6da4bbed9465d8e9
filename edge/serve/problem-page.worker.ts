// Shows Meridian's own 403, 429 and 5xx as a page to a person with a browser. This conversion happens last, so a team's
// own code still gets the problem document, and a route's `errorPages` have precedence. Accept alone does not identify
// a person: test clients and prefetchers send a browser's Accept too. Browsers add `Sec-Fetch-Mode` or
// `Upgrade-Insecure-Requests` to a navigation.

import { isJsonObject, parseJson } from "../../config/runtime/parse-json.ts";
import { PROBLEM_TYPE } from "../http/problem.ts";

type Wording = Readonly<Record<"title" | "sentence", string>>;

const FAILURE: Wording = {
  title: "This page is not available",
  sentence: "The site cannot respond at the moment. Please try again in a minute.",
};
const REFUSALS: Readonly<Record<number, Wording>> = {
  403: { title: "Access denied", sentence: "You do not have access to this page." },
  429: { title: "Too many requests", sentence: "Please wait before you try again." },
};

/**
 * Whether a response is Meridian's own JSON error, and goes to a person in a browser. `Proxy-Status` distinguishes it
 * from an origin's error.
 */
export const needsProblemPage = (
  { method, headers: requestHeaders }: Request,
  { status, headers }: Response,
): boolean =>
  (status >= 500 || status in REFUSALS) &&
  method !== "HEAD" &&
  headers.get("content-type") === "application/problem+json" &&
  (headers.get("proxy-status")?.startsWith("meridian") ?? false) &&
  (requestHeaders.get("accept")?.startsWith("text/html") ?? false) &&
  (requestHeaders.get("sec-fetch-mode") === "navigate" || requestHeaders.has("upgrade-insecure-requests"));

/** Replaces a response's problem document by an HTML page. The status and the diagnostic headers are preserved. */
export async function problemPage(response: Response): Promise<Response> {
  const text = await response.text();
  const problem = parseJson(text);
  if (!isJsonObject(problem) || !`${problem.type}`.startsWith(PROBLEM_TYPE)) return new Response(text, response);
  const { status } = response;
  const { title, sentence } = REFUSALS[status] ?? FAILURE;
  const headers = new Headers(response.headers);
  headers.set("content-type", "text/html; charset=utf-8");
  headers.delete("content-length");
  const page = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${title}</title>
<style>body{font:17px/1.5 system-ui,sans-serif;max-width:34em;margin:18vh auto 0;padding:0 1.2em}small{opacity:.75;overflow-wrap:anywhere}</style>
<h1>${title}</h1>
<p>${sentence}</p>
<p><small>${escaped(problem.detail)}<br>Error ${status}, <code>${escaped(problem.code)}</code>. Request <code>${escaped(headers.get("meridian-request-id"))}</code>.</small></p>
`;
  return new Response(page, { status, headers });
}

const escaped = (value: unknown): string => `${value ?? ""}`.replace(/[&<>]/g, (sign) => `&#${sign.charCodeAt(0)};`);
