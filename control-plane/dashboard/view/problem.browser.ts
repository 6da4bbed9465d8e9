// Explains a failed API request to the user: what went wrong, and what to do.

import type { PageProblem } from "../model.ts";

/** The page's fields for the API's query parameters, with whose names the API's errors begin. */
const FIELDS: Readonly<Record<string, string>> = {
  url: "URL",
  status: "Status",
  outcome: "Outcome",
  host: "Host",
  path: "Path prefix",
  region: "Region",
};

const NO_PLACE = "“Visitor in” takes a country (JP, Japan), an IP address, or latitude,longitude.";

export function explain(problem: PageProblem): string {
  const reason = reasonOf(problem);
  return problem.mayHaveHappened ? `The result is unknown: this may have taken effect. ${reason}` : reason;
}

function reasonOf({ status, code, title, detail = title }: PageProblem): string {
  if (status === 0) return "No response. Check that the control API is running and that the network works.";
  if (code === "malformed-query" && detail.startsWith("from: ")) return NO_PLACE;
  const named = code === "malformed-query" ? detail.replace(/^\w+(?=: )/, (name) => FIELDS[name] ?? name) : detail;
  const said = named.charAt(0).toUpperCase() + named.slice(1) + (/[.?!]$/.test(named) ? "" : ".");
  if (code === "scope-missing") return `${said} Sign in with a token that has this scope.`;
  if (code === "host-not-allowed") return `${said} Sign in with a token whose limits allow it.`;
  return status === 429 ? `${said} Wait a moment, then retry.` : said;
}
